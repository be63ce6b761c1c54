package archive_test

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/archive"
)

// randomRecords returns count records of size random bytes each, to simulate ciphertext.
func randomRecords(count, size int) (records []bus.Record) {
	for i := range count {
		data := make([]byte, size)
		rand.Read(data) // never fails
		records = append(records, bus.Record{Subject: fmt.Sprint("risk.", i), Data: data})
	}
	return records
}

// BenchmarkOpen compares Open with hashing the same file using SHA-256, a lower bound on an
// auditor's work.
func BenchmarkOpen(b *testing.B) {
	const count, size = 256, 512 << 10
	path := write(b, contents{records: randomRecords(count, size)})
	var opening, hashing time.Duration
	for b.Loop() {
		begun := time.Now()
		log, err := archive.Open(path, nil)
		if err != nil {
			b.Fatal(err)
		}
		opened := time.Now()
		hash(b, path)
		opening, hashing = opening+opened.Sub(begun), hashing+time.Since(opened)
		log.Close()
	}
	b.ReportMetric(opening.Seconds()/hashing.Seconds(), "open/sha256")
	b.ReportMetric(float64(b.N)*count*size/1e6/opening.Seconds(), "open-MB/s")
}

func hash(b *testing.B, path string) {
	file, err := os.Open(path)
	if err != nil {
		b.Fatal(err)
	}
	defer file.Close()
	if _, err := io.Copy(sha256.New(), file); err != nil {
		b.Fatal(err)
	}
}
