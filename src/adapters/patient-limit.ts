// A limit on how much runs at once, in which what hangs holds nobody up.

import pLimit from "p-limit";

export interface PatientLimitOptions {
  /** So many run at once while all goes well. */
  readonly usual: number;
  /** What has run for so long waits for something, and lets another begin beside it. */
  readonly patienceMs: number;
  /** More never run at once. */
  readonly most: number;
}

/** What runs a piece of work when its turn has come. */
export function patientLimit({
  usual,
  patienceMs,
  most,
}: PatientLimitOptions): <T>(work: () => Promise<T>) => Promise<T> {
  const [all, young] = [pLimit(most), pLimit(usual)];
  const takePlace = () => new Promise<() => void>((taken) => void young(() => new Promise<void>(taken)));
  return (work) =>
    all(async () => {
      const leave = await takePlace();
      const timer = setTimeout(leave, patienceMs);
      try {
        return await work();
      } finally {
        clearTimeout(timer);
        leave();
      }
    });
}
