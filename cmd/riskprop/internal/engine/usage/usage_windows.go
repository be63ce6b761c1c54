package usage

import (
	"os"
	"time"

	"golang.org/x/sys/windows"
)

// self returns this process's CPU time. Memory is not measured on Windows, so peak is 0.
func self() (cpu time.Duration, peak int64) {
	var created, exited, kernel, user windows.Filetime
	if err := windows.GetProcessTimes(windows.CurrentProcess(), &created, &exited, &kernel, &user); err != nil {
		return 0, 0
	}
	hundreds := func(t windows.Filetime) int64 { return int64(t.HighDateTime)<<32 | int64(t.LowDateTime) }
	return time.Duration(100 * (hundreds(kernel) + hundreds(user))), 0
}

func largest(*os.ProcessState) int64 { return 0 }
