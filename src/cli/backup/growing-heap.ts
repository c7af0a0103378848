// A backup allocates large buffers and few objects. V8 then lets the heap grow so little that it collects it ten times a second.

import { setFlagsFromString } from "node:v8";

/** Lets the heap grow during a backup, and only then: a stream would otherwise keep twice its live data as garbage. */
export async function withGrowingHeap<T>(backup: () => Promise<T>): Promise<T> {
  setFlagsFromString("--heap-growing-percent=200");
  try {
    return await backup();
  } finally {
    setFlagsFromString("--heap-growing-percent=0");
  }
}
