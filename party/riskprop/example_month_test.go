package riskprop_test

import (
	"context"
	"fmt"
	"log"

	"riskprop/party/riskprop"
)

// A bank's scheduler runs this daily, using the configuration written by "riskprop join".
func ExampleMonth_Run() {
	m, err := riskprop.LoadMonth("/etc/riskprop/config.yaml", "last")
	if err != nil {
		log.Fatal(err)
	}
	m.Hooks.Progress = func(e riskprop.Event) { log.Print(e.Text) }
	outcome, err := m.Run(context.Background())
	switch {
	case outcome.State == "alarm":
		fmt.Println("a person must look at the export:", outcome.Alarms)
	case err != nil:
		log.Fatal(err)
	case outcome.State == "done":
		fmt.Println("the cases are in", outcome.Report)
	}
}
