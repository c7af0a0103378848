// The public API (`import * as quorate from "quorate"`): all resources, and `declareStack` for configuration-only programs.

export * from "../src/resources";
export { declareStack } from "./declare-stack";
export { readStaticPods } from "./static-pods";
export { withFiles } from "./with-files";
