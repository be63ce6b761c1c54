package linktest_test

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"riskprop/bus/linktest"
)

// echo returns a connection over the link to a server that sends back what it receives.
func echo(t *testing.T, link *linktest.Link) net.Conn {
	t.Helper()
	t.Cleanup(link.Close)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		if conn, err := listener.Accept(); err == nil {
			defer conn.Close()
			io.Copy(conn, conn)
		}
	}()
	address, err := link.To(listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func TestCutRestoreReset(t *testing.T) {
	link := linktest.New(linktest.Shape{Cut: true})
	conn := echo(t, link)
	want := bytes.Repeat([]byte("0123456789"), 10_000)
	got := make([]byte, len(want))
	go conn.Write(want)
	conn.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	if n, err := conn.Read(got); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("over a cut link: %d bytes, %v", n, err)
	}

	conn.SetReadDeadline(time.Time{})
	link.Set(linktest.Shape{Mbit: 10, RoundTrip: 10 * time.Millisecond})
	if _, err := io.ReadFull(conn, got); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the echo differs: %v", err)
	}
	if up, down := link.Bytes(); up != int64(len(want)) || down != up {
		t.Errorf("%d bytes up, %d down, want %d", up, down, len(want))
	}

	link.Reset()
	if _, err := conn.Read(got); err == nil {
		t.Error("the connection survived a reset")
	}
}
