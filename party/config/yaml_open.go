package config

import (
	"cmp"
	"fmt"
)

// parse returns a file's top-level mapping. It allows only the given keys and "version", which must
// be 1.
func parse(file string, data []byte, keys ...string) *yamlMap {
	return open(&document{file: file}, data, keys)
}

// parseSecret is like parse, but keeps the file's content out of errors.
func parseSecret(file string, data []byte, keys ...string) *yamlMap {
	return open(&document{file: file, secret: true}, data, keys)
}

func open(doc *document, data []byte, keys []string) *yamlMap {
	top, err := parseYAML(doc.file, data, cmp.Or(doc.limits, fileLimits))
	if err == nil {
		err = checkKind(doc.file, top, keys)
	} else {
		err = withCause(err, data)
	}
	if err != nil {
		doc.err = err
		return &yamlMap{doc: doc}
	}
	doc.joined = findJoined(doc.file, top)
	m := doc.mapping("", top, append([]string{"version"}, keys...))
	keysErr := doc.err // set aside, so that an unsupported version is reported first
	doc.err = nil
	m.checkVersion()
	if keysErr != nil && (doc.err == nil || !m.has("version")) {
		doc.err = keysErr
	}
	return m
}

// checkVersion records an error unless the field "version" is one that this release reads.
func (m *yamlMap) checkVersion() {
	newest := int(m.doc.maxVersion)
	remedy := fmt.Sprintf("write version: %d", newest)
	if newest != 0 {
		m.requireOr("version", remedy)
	}
	switch version := int(m.count("version", 1<<31-1)); {
	case m.doc.err != nil || version == fileVersion:
	case newest == 0:
		m.refuse("version", fmt.Sprintf("%d is not supported: this release reads version %d", version, fileVersion))
	case version < fileVersion || version > newest:
		if version > newest { // the file may come from a member with a newer release
			remedy = "upgrade riskprop, or " + remedy
		}
		m.refuse("version", fmt.Sprintf("%d is not supported: this release reads versions %d to %d; %s",
			version, fileVersion, newest, remedy))
	}
}
