package convert_test

import command "riskprop/cmd/riskprop/internal/bank/prepare"

// Options are the flags of riskprop prepare. The tests drive the engine through that command, since
// they check what it prints as well as the files.
type Options = command.Options
