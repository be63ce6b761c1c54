package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

// documents maps the path of each Markdown document to its headings.
func documents(t *testing.T, root string) map[string][]string {
	t.Helper()
	found := make(map[string][]string)
	for _, folder := range append([]string{".github"}, topLevel()...) {
		err := filepath.WalkDir(filepath.Join(root, folder), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".md" {
				return nil // skip missing folders and non-Markdown files
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			name, err := filepath.Rel(root, path)
			for line := range strings.Lines(string(text)) {
				if strings.HasPrefix(line, "#") {
					found[name] = append(found[name], strings.TrimSpace(strings.TrimLeft(line, "# ")))
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// forEachComment calls check for every comment group in the module's Go files.
func forEachComment(t *testing.T, root string, check func(place, folder, text string)) {
	t.Helper()
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return skipFolder(root, path)
		}
		if filepath.Ext(path) != ".go" {
			return nil
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		folder, err := filepath.Rel(root, filepath.Dir(path))
		for _, group := range file.Comments {
			check(files.Position(group.Pos()).String(), folder, strings.Join(strings.Fields(group.Text()), " "))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestCommentReferencesResolve checks that the documents and section numbers cited in Go comments
// exist.
func TestCommentReferencesResolve(t *testing.T) {
	long.Test(t)
	t.Parallel()
	root := moduleRoot(t)
	known, count := documents(t, root), 0
	reference := regexp.MustCompile(`([A-Za-z0-9_./-]+\.md)(?:, sections? ([0-9]+(?:\.[0-9]+)*)(?:(?: to |, | and )([0-9]+(?:\.[0-9]+)*))?)?`)
	forEachComment(t, root, func(place, folder, text string) {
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
	root := moduleRoot(t)
	names := make(map[string]map[string]bool) // declared names, keyed by folder
	for folder := range imports(t, root) {
		names[folder] = declaredNames(t, filepath.Join(root, folder))
	}
	link := regexp.MustCompile(`\[\*?([A-Z][A-Za-z0-9]*(?:\.[A-Z][A-Za-z0-9]*)?)\](?:[^(\[:]|$)`)
	citation := regexp.MustCompile(`^[A-Z]+[0-9]+$|^[A-Z][A-Za-z+]*[0-9]{2}$`) // a citation such as [BF97]
	forEachComment(t, root, func(place, folder, text string) {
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
	paths, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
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
