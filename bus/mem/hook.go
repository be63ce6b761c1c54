package mem

// Op identifies an operation on a Log.
type Op string

// The operations that a Hook sees.
const (
	Append  Op = "append"  // store a record
	Get     Op = "get"     // read a record
	Deliver Op = "deliver" // pass a record to Tail's callback
)

// Phase is a point in an operation at which a Hook is called.
type Phase string

// The phases of an operation.
const (
	Before Phase = "before" // nothing has happened yet; an error prevents the operation
	After  Phase = "after"  // the operation has succeeded; an error makes it appear to have failed
)

// Step is one phase of one operation. A Hook can inject a fault at every step.
type Step struct {
	Op      Op
	Phase   Phase
	Subject string
}

// Hook is called before and after each operation on a handle. If it returns an error, Append, Get
// or Tail returns that error unchanged. It runs on the operation's goroutine with no lock held, so
// it may block and may use the store. If the handle is used concurrently, the hook must be safe for
// concurrent use.
//
// The hook is not called if the arguments are invalid, the handle is closed or the context is done.
// If the operation itself fails, the After phase is skipped.
type Hook func(Step) error

// withHook runs effect between the hook's Before and After phases.
func (l *Log) withHook(op Op, subject string, effect func() error) error {
	if err := l.hook(Step{Op: op, Phase: Before, Subject: subject}); err != nil {
		return err
	}
	if err := effect(); err != nil {
		return err
	}
	return l.hook(Step{Op: op, Phase: After, Subject: subject})
}
