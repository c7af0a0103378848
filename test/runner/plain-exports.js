// Loaded by mocha, after the TypeScript hook. esbuild puts two getters in front of every export, which slows down each call between
// modules. Plain values behave the same here, because the sources have no import cycles and export no variables.

const load = require.extensions[".ts"];

require.extensions[".ts"] = (module, file) => {
  load(module, file);
  if (module.exports.__esModule === true)
    module.exports = Object.defineProperty(Object.fromEntries(Object.entries(module.exports)), "__esModule", {
      value: true,
    });
};
