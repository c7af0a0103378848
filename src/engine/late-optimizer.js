// Delays V8's optimizing compiler. Every process that we start loads this file first: commands, the plugin, programs and tests.
// Before V8 12 (for example, in Node.js 20), V8 optimizes a function on background threads once it has run for about a millisecond.
// Most of our processes exit within a second, and would spend a fifth of their CPU time optimizing code that barely runs afterwards.
// This file raises the threshold fifteen-fold. Long-running code is still optimized.

const v8 = require("node:v8");

// Later V8 versions already wait longer. They do not know this flag, and would print a warning about it to stderr.
if (Number.parseInt(process.versions.v8, 10) < 12) v8.setFlagsFromString("--interrupt-budget=1000000");

// V8 has already sized the heap. Without this reset, a process that was started with a smaller young generation would reject every
// code cache, because a cache records the flags.
v8.setFlagsFromString("--max-semi-space-size=0");
