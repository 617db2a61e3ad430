package orders

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"
)

// startBroker gives the test its own empty broker, and returns its address.
func startBroker(t *testing.T, flags ...string) string {
	t.Helper()
	broker := exec.Command("odradek", append([]string{"throwaway", "--exit-on-eof"}, flags...)...)
	broker.Stderr = os.Stderr
	stdin, err := broker.StdinPipe()
	check(t, err)
	stdout, err := broker.StdoutPipe()
	check(t, err)
	check(t, broker.Start())
	t.Cleanup(func() {
		stdin.Close()
		check(t, broker.Wait())
	})
	var started struct{ BootstrapServers string }
	check(t, json.NewDecoder(stdout).Decode(&started))
	return started.BootstrapServers
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
