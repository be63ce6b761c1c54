package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

// documents maps the path of each Markdown document to its headings.
func documents(t *testing.T) map[string][]string {
	t.Helper()
	found := make(map[string][]string)
	for _, name := range projectFiles(t) {
		if filepath.Ext(name) != ".md" {
			continue
		}
		for line := range strings.Lines(readPage(t, name)) {
			if strings.HasPrefix(line, "#") {
				found[name] = append(found[name], strings.TrimSpace(strings.TrimLeft(line, "# ")))
			}
		}
	}
	return found
}

// forEachComment calls check for every comment group in the module's Go files.
func forEachComment(t *testing.T, check func(place, folder, text string)) {
	t.Helper()
	for _, name := range goFiles(t) {
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, name, readPage(t, name), parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, group := range file.Comments {
			check(files.Position(group.Pos()).String(), path.Dir(name), strings.Join(strings.Fields(group.Text()), " "))
		}
	}
}

// TestCommentReferencesResolve checks that the documents and section numbers cited in Go comments
// exist.
func TestCommentReferencesResolve(t *testing.T) {
	long.Test(t)
	t.Parallel()
	known, count := documents(t), 0
	reference := regexp.MustCompile(`([A-Za-z0-9_./-]+\.md)(?:, sections? ([0-9]+(?:\.[0-9]+)*)(?:(?: to |, | and )([0-9]+(?:\.[0-9]+)*))?)?`)
	forEachComment(t, func(place, folder, text string) {
		for _, match := range reference.FindAllStringSubmatch(text, -1) {
			count++
			headings := headingsOf(known, folder, match[1])
			if headings == nil {
				t.Errorf("%s: there is no %s", place, match[1])
				continue
			}
			for _, section := range match[2:] {
				if section != "" && !hasSection(headings, section) {
					t.Errorf("%s: %s has no section %s", place, match[1], section)
				}
			}
		}
	})
	if count < 20 {
		t.Errorf("only %d references were found", count)
	}
}

// headingsOf returns the headings of the named document, or nil if it is unknown. name is resolved
// against the module root, then against folder and its ancestors.
func headingsOf(known map[string][]string, folder, name string) []string {
	if headings, there := known[name]; there {
		return headings
	}
	for ; folder != "."; folder = filepath.Dir(folder) {
		if headings, there := known[filepath.Join(folder, name)]; there {
			return headings
		}
	}
	return nil
}

func hasSection(headings []string, section string) bool {
	for _, heading := range headings {
		if number, _, _ := strings.Cut(heading, " "); strings.TrimSuffix(number, ".") == section {
			return true
		}
	}
	return false
}

// TestDocLinksResolve checks that each unqualified doc link refers to a declaration in the same
// package.
func TestDocLinksResolve(t *testing.T) {
	long.Test(t)
	t.Parallel()
	names := make(map[string]map[string]bool) // declared names, keyed by folder
	for folder := range imports(t) {
		names[folder] = declaredNames(t, folder)
	}
	link := regexp.MustCompile(`\[\*?([A-Z][A-Za-z0-9]*(?:\.[A-Z][A-Za-z0-9]*)?)\](?:[^(\[:]|$)`)
	citation := regexp.MustCompile(`^[A-Z]+[0-9]+$|^[A-Z][A-Za-z+]*[0-9]{2}$`) // a citation such as [BF97]
	forEachComment(t, func(place, folder, text string) {
		for _, match := range link.FindAllStringSubmatch(text, -1) {
			if !citation.MatchString(match[1]) && !names[folder][match[1]] {
				t.Errorf("%s: there is no %s in %s", place, match[1], folder)
			}
		}
	})
}

// declaredNames returns the names declared in folder's Go files. Fields and methods appear as
// Type.Name.
func declaredNames(t *testing.T, folder string) map[string]bool {
	t.Helper()
	names := make(map[string]bool)
	for _, name := range globProject(t, folder+"/*.go") {
		file, err := parser.ParseFile(token.NewFileSet(), name, readPage(t, name), 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				name := node.Name.Name
				if node.Recv != nil {
					name = receiverName(node) + "." + name
				}
				names[name] = true
			case *ast.ValueSpec:
				for _, name := range node.Names {
					names[name.Name] = true
				}
			case *ast.TypeSpec:
				names[node.Name.Name] = true
				for _, member := range members(node) {
					names[node.Name.Name+"."+member] = true
				}
			}
			return true
		})
	}
	return names
}

func receiverName(f *ast.FuncDecl) string {
	kind := f.Recv.List[0].Type
	if star, ok := kind.(*ast.StarExpr); ok {
		kind = star.X
	}
	if generic, ok := kind.(*ast.IndexExpr); ok {
		kind = generic.X
	}
	return kind.(*ast.Ident).Name
}

// members returns the names of a struct's fields, or of an interface's methods.
func members(spec *ast.TypeSpec) []string {
	var list *ast.FieldList
	switch kind := spec.Type.(type) {
	case *ast.StructType:
		list = kind.Fields
	case *ast.InterfaceType:
		list = kind.Methods
	default:
		return nil
	}
	var names []string
	for _, field := range list.List {
		for _, name := range field.Names {
			names = append(names, name.Name)
		}
	}
	return names
}
