// Preloaded through NODE_OPTIONS: on SIGUSR2, collects all garbage and writes the megabytes that are left to the file QUORATE_LIVE_HEAP.
// Unlike the resident size, this figure does not depend on when V8 and malloc return memory.

const { renameSync, writeFileSync } = require("node:fs");
const { getHeapStatistics, setFlagsFromString } = require("node:v8");
const { runInNewContext } = require("node:vm");

const file = process.env.QUORATE_LIVE_HEAP;
// Child processes must not overwrite the figure.
delete process.env.QUORATE_LIVE_HEAP;

if (file !== undefined) {
  process.on("SIGUSR2", () => {
    setFlagsFromString("--expose-gc");
    // The first collection may only finish an incremental one, which keeps the garbage that was made meanwhile.
    runInNewContext("gc(); gc()");
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    writeFileSync(`${file}.new`, String((heap + buffers) / 1e6));
    renameSync(`${file}.new`, file);
  });
}
