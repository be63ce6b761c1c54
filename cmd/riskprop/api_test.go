package main

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/hermetic"
	"riskprop/party/partytest/long"
)

// TestAPI compares the exported names with the lists in testdata/api. Released names can never be
// removed, so new ones must be listed by hand. .ci/compat compares the signatures.
func TestAPI(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	unseen := listedNames(t)
	var added []string
	for _, pkg := range loadPackages(t, publicPackages(t)) {
		for _, name := range exportedNames(pkg) {
			if unseen[name] == "" {
				added = append(added, name)
			}
			delete(unseen, name)
		}
	}
	if len(added) > 0 {
		t.Errorf("new exported names: make them private, or add them to cmd/riskprop/testdata/api/next.txt:\n%s",
			strings.Join(added, "\n"))
	}
	for name, file := range unseen {
		if filepath.Base(file) == "next.txt" {
			t.Errorf("%s is gone: delete its line in %s", name, file)
		} else {
			t.Errorf("%s is gone, but %s lists it as released: restore it", name, file)
		}
	}
}

func TestExportedNames(t *testing.T) {
	const source = `package p
		const C, c = 0, 0
		type hidden struct{ Promoted, private int }
		func (*hidden) Method() {}
		type T struct {
			hidden
			Rows []struct{ Cell int }
			Next *T
		}
		type I interface{ Call() }
		type result struct{ Leaked *result }
		func F() *result { return nil }
		type unreachable struct{ Field int }`
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", source, 0)
	clitest.Check(t, err)
	pkg, err := new(types.Config).Check("p", files, []*ast.File{file}, nil)
	clitest.Check(t, err)
	want := strings.Fields("p.C p.F p.F.Leaked p.I p.I.Call p.T p.T.Method p.T.Next p.T.Promoted p.T.Rows p.T.Rows.Cell")
	if got := exportedNames(pkg); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// TestPackageMap checks that party's package comment links to every other public package.
func TestPackageMap(t *testing.T) {
	comment := readPage(t, "party/doc.go")
	for _, path := range publicPackages(t) {
		if path != module+"/party" && !strings.Contains(comment, "["+path+"]") {
			t.Errorf("the map in party/doc.go lacks [%s]", path)
		}
	}
}

// publicPackages returns the import paths that another module can use.
func publicPackages(t *testing.T) (paths []string) {
	for folder := range imports(t) {
		if !isWithin(folder, "cmd") && !strings.Contains(folder, "/internal") {
			paths = append(paths, module+"/"+folder)
		}
	}
	slices.Sort(paths)
	return paths
}

// listedNames maps each name in testdata/api to its file.
func listedNames(t *testing.T) map[string]string {
	files, err := filepath.Glob("testdata/api/*.txt")
	clitest.Check(t, err)
	listed := make(map[string]string)
	for _, file := range files {
		text, err := os.ReadFile(file)
		clitest.Check(t, err)
		for line := range strings.Lines(string(text)) {
			if name := strings.TrimSpace(line); name != "" && !strings.HasPrefix(name, "#") {
				listed[name] = file
			}
		}
	}
	return listed
}

// loadPackages reads the compiler's export data, which go test has left in the build cache.
func loadPackages(t *testing.T, paths []string) (packages []*types.Package) {
	list := hermetic.Go(append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)
	list.Stderr = t.Output()
	out, err := list.Output()
	clitest.Check(t, err)
	files := make(map[string]string)
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(files[path])
	})
	for _, path := range paths {
		pkg, err := compiled.Import(path)
		clitest.Check(t, err)
		packages = append(packages, pkg)
	}
	return packages
}

// exportedNames lists a package's exported declarations with their fields and methods, sorted.
func exportedNames(pkg *types.Package) []string {
	var w apiWalker
	for _, name := range pkg.Scope().Names() {
		w.object(strings.TrimPrefix(pkg.Path(), module+"/"), pkg.Scope().Lookup(name))
	}
	slices.Sort(w.names)
	return slices.Compact(w.names)
}

// apiWalker collects the names accessible to an importer. Members of an unexported or anonymous
// type are listed under the exported name that exposes them. Internal packages are skipped.
type apiWalker struct {
	names []string
	stack []*types.Named // types being visited, to detect recursion
}

func (w *apiWalker) object(parent string, o types.Object) {
	if !o.Exported() {
		return
	}
	name := parent + "." + o.Name()
	w.names = append(w.names, name)
	if named, ok := o.Type().(*types.Named); ok && named.Obj() == o {
		w.members(name, named)
	} else {
		w.walk(name, o.Type())
	}
}

func (w *apiWalker) members(name string, named *types.Named) {
	if slices.Contains(w.stack, named) {
		return
	}
	w.stack = append(w.stack, named)
	for method := range named.Methods() {
		w.object(name, method)
	}
	w.walk(name, named.Underlying())
	w.stack = w.stack[:len(w.stack)-1]
}

func (w *apiWalker) walk(name string, typ types.Type) {
	switch typ := types.Unalias(typ).(type) {
	case *types.Named:
		if o := typ.Obj(); o.Pkg() != nil && !o.Exported() {
			w.members(name, typ)
		}
	case *types.Struct:
		for field := range typ.Fields() {
			w.object(name, field)
			if field.Embedded() {
				w.walk(name, field.Type())
			}
		}
	case *types.Interface:
		for method := range typ.Methods() {
			w.object(name, method)
		}
	case *types.Signature:
		for result := range typ.Results().Variables() {
			w.walk(name, result.Type())
		}
	case interface{ Elem() types.Type }: // a pointer, slice, array, map or channel
		w.walk(name, typ.Elem())
	}
}
