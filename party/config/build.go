package config

import (
	"cmp"
	"runtime/debug"
)

// version is set by the linker when a release is built; see .ci/release.
var version string

// Build returns the version of the riskprop module, whether it is the main module or a dependency.
func Build() string {
	var built string
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range append(info.Deps, &info.Main) {
			if module.Path == "riskprop" {
				built = cmp.Or(module.Replace, module).Version
			}
		}
	}
	return cmp.Or(version, built, "(unknown build)")
}
