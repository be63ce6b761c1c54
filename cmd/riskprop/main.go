// Command riskprop propagates anti-money-laundering risk scores across the transaction networks of
// several banks, using secure multi-party computation. Run riskprop help, or read docs/cli.md, for
// its commands, exit statuses and signals. Go programs use [riskprop/party/riskprop].
package main

import "riskprop/cmd/riskprop/internal/cli"

func main() { cli.Main() }
