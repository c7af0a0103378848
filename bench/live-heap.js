// Preloaded through NODE_OPTIONS: writes the megabytes that survive each full garbage collection to the file QUORATE_LIVE_HEAP.
// Unlike the resident size, this figure does not depend on when V8 and malloc return memory.

const { renameSync, writeFileSync } = require("node:fs");
const { constants, PerformanceObserver } = require("node:perf_hooks");
const { getHeapStatistics } = require("node:v8");

const file = process.env.QUORATE_LIVE_HEAP;
// Child processes must not overwrite the figure.
delete process.env.QUORATE_LIVE_HEAP;

if (file !== undefined) {
  new PerformanceObserver((list) => {
    if (!list.getEntries().some(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) return;
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    writeFileSync(`${file}.new`, String((heap + buffers) / 1e6));
    renameSync(`${file}.new`, file);
  }).observe({ entryTypes: ["gc"] });
}
