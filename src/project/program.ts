// The program and the project file that `quorate init` and `quorate demo` write.

import { pluginDirectory } from "./links";

export const programFile = "stacks/index.ts";

export const programText = `// Declares the resources configured in Pulumi.<stack>.yaml in this directory. Add your own resources below.

import { declareStack } from "quorate";

declareStack(__dirname);
`;

/** The settings in Pulumi.yaml that let both the embedded engine and the Pulumi CLI run the program and the plugin. */
export const projectSettings = {
  runtime: { name: "nodejs", options: { typescript: false, nodeargs: "--require=quorate/typescript" } },
  main: programFile,
  plugins: { providers: [{ name: "quorate", path: `./${pluginDirectory}` }] },
};
