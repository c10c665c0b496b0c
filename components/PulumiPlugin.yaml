# Makes this directory a component package for programs in any language; see docs/component.md.
runtime: nodejs
requiredPulumiVersion: ">=3.280.0"
