#!/usr/bin/env bash
# Checks that the committed assembly matches the generator's output, and runs the generator's tests.
# It needs the modules in go.sum, from a proxy or a cache, and does not write to the work tree.
set -euo pipefail
cd "$(dirname "$0")"

fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
go build -o "$fresh/asm" .

# Compares everything except the first line, which names the generator.
same() {
	tail -n +2 "$1" >"$fresh/committed"
	tail -n +2 "$2" | diff -u --label "committed $1" --label generated "$fresh/committed" -
}

for place in ifma/ifma avx2/avx2 scalar/adx; do
	kernel=${place#*/}
	"$fresh/asm" -kernel "$kernel" -out "$fresh/${kernel}_amd64.s" -stubs "$fresh/${kernel}_amd64.go"
	for file in "${kernel}_amd64.s" "${kernel}_amd64.go"; do
		same "../${place%/*}/$file" "$fresh/$file"
	done
done

go vet ./...
# Bypass the test cache: it does not track the committed files, which are outside this module.
go test -count=1 ./...
printf 'the committed assembly is up to date\n'
