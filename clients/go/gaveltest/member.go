// Package gaveltest starts a throwaway Gavel member for a test.
//
//	func TestDeploy(t *testing.T) {
//		member := gaveltest.Start(t)
//		deploy(member.Client)
//	}
package gaveltest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	gavel "gavel.invalid/gavel.git/clients/go"
)

const (
	startTimeout = 30 * time.Second
	// Another process can take a free port before the member binds it, so a start may need to be repeated.
	startAttempts = 3
)

var errExited = errors.New("gaveld exited")

// A Member is an empty single-member cluster on loopback, without TLS or access control.
type Member struct {
	Endpoint string        // Endpoint is the member's URL, for Settings.Endpoints or GAVEL_ENDPOINTS.
	Client   *gavel.Client // Client is connected to the member, and ignores the GAVEL_ variables.

	process *os.Process
	exited  chan struct{}
}

// Start runs the gaveld that $GAVELD names, or else the one on the PATH, and waits until it accepts writes.
// The member ignores the GAVEL_ and GAVELD_ variables. It is stopped, and its data removed, when the test ends.
func Start(t testing.TB) *Member {
	t.Helper()
	program := os.Getenv("GAVELD")
	if program == "" {
		program = "gaveld"
	}
	program, err := exec.LookPath(program)
	if err != nil {
		t.Fatalf("gaveltest: %v; install gaveld, or set GAVELD to its path", err)
	}
	for attempt := 1; ; attempt++ {
		member, err := start(program, t.TempDir())
		if err == nil {
			t.Cleanup(member.Stop)
			return member
		}
		if !errors.Is(err, errExited) || attempt == startAttempts {
			t.Fatalf("gaveltest: %v", err)
		}
	}
}

// Stop kills the member and waits until it has exited. A test can call it early to cause an outage.
func (m *Member) Stop() {
	_ = m.process.Kill() // It may have exited already.
	<-m.exited
	m.Client.Close()
}

func start(program, folder string) (*Member, error) {
	addresses, err := freeAddresses(2)
	if err != nil {
		return nil, err
	}
	m := &Member{Endpoint: "http://" + addresses[0], exited: make(chan struct{})}
	m.Client, err = gavel.NewWithOptions(gavel.Settings{Endpoints: []string{m.Endpoint}}, gavel.IgnoreEnvironment())
	if err != nil {
		return nil, err
	}
	var output bytes.Buffer
	command := exec.Command(program, "--data-dir="+filepath.Join(folder, "data"), "--listen="+addresses[0],
		"--peer-listen="+addresses[1], "--socket=", "--log-level=warning")
	command.Env, command.Stdout, command.Stderr = environment(), &output, &output
	if err := command.Start(); err != nil {
		return nil, err
	}
	m.process = command.Process

	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	go func() {
		_ = command.Wait() // The output says why it exited.
		cancel()
		close(m.exited)
	}()
	if err := m.awaitWritable(ctx); err != nil {
		if errors.Is(err, context.Canceled) {
			err = errExited
		}
		m.Stop()
		return nil, fmt.Errorf("the member did not start: %w\n%s", err, &output)
	}
	return m, nil
}

// awaitWritable commits a deletion, which leaves no key behind.
func (m *Member) awaitWritable(ctx context.Context) error {
	for {
		_, err := m.Client.Delete(ctx, "gaveltest")
		if !errors.Is(err, gavel.ErrUnavailable) {
			return err
		}
	}
}

func freeAddresses(count int) (addresses []string, err error) {
	for len(addresses) < count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}

func environment() []string {
	kept := []string{} // With nil, the member would inherit everything.
	for _, variable := range os.Environ() {
		if !strings.HasPrefix(variable, "GAVEL_") && !strings.HasPrefix(variable, "GAVELD") {
			kept = append(kept, variable)
		}
	}
	return kept
}
