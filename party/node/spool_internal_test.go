package node

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"riskprop/bus/disk"
	"riskprop/schema"
)

// SimulatedDisk is a disk of a given size that all spools share. Their files are real.
type SimulatedDisk struct {
	mu    sync.Mutex
	free  int64 // bytes that are free or hold spools
	files []*os.File
}

// SimulateDisk puts all spools on a disk with the given free space, until the test ends.
func SimulateDisk(t *testing.T, free int64) *SimulatedDisk {
	d := &SimulatedDisk{free: free}
	t.Cleanup(func() { freeSpace, createFile = disk.Free, createUnnamed })
	freeSpace = func(string) (int64, error) { return d.Free(), nil }
	createFile = func(dir string) (*os.File, error) {
		file, err := createUnnamed(dir)
		d.mu.Lock()
		defer d.mu.Unlock()
		d.files = append(d.files, file)
		return file, err
	}
	return d
}

// Files returns the files that spools have created, including closed ones.
func (d *SimulatedDisk) Files() []*os.File {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.files)
}

// Spooled returns the total size of the spools' open files.
func (d *SimulatedDisk) Spooled() (size int64) {
	for _, file := range d.Files() {
		if info, err := file.Stat(); err == nil {
			size += info.Size()
		}
	}
	return size
}

// Free returns the free space, which is negative if the files would not have fitted.
func (d *SimulatedDisk) Free() int64 {
	spooled := d.Spooled()
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.free - spooled
}

// Use simulates writing another file of the given size.
func (d *SimulatedDisk) Use(size int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.free -= size
}

func TestKilledProcessLeavesNoFile(t *testing.T) {
	const variable = "TEST_SPOOL_DIR"
	if dir := os.Getenv(variable); dir != "" {
		SimulateDisk(t, 1<<40)
		s := newSpool(dir)
		fmt.Println(s.put(schema.Slot{}, []byte("part")), string(s.take(schema.Slot{})))
		_, _ = io.Copy(io.Discard, os.Stdin) // blocks until the parent kills this process, or dies
		return
	}
	dir := t.TempDir()
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+dir)
	if _, err := child.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	output, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(output).ReadString('\n'); line != "<nil> part\n" {
		t.Errorf("the child printed %q: %v", line, err)
	}
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = child.Wait() // reports the kill
	// Windows may close the handles of a killed process after it has reported the exit.
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		left, err := os.ReadDir(dir)
		if err == nil && len(left) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("left behind: %v, %v", left, err)
		}
	}
}

// A process that dies between creating the file and removing its name leaves an empty file, which
// the next write to the folder removes.
func TestSweepKnowsTheFileName(t *testing.T) {
	dir := t.TempDir()
	file, err := createUnnamed(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file.Name(), nil, disk.Secret); err != nil {
		t.Fatal(err)
	}
	if err := (disk.Output{Dir: dir}).Check("next.watermark"); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
