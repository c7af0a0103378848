// Waits for a broken static pod to fail. Until then, a preview takes a changed manifest for a rollout, and plans to wait for it.

import { type KubeadmLab, waitUntil } from "./lab";

export async function waitForCrash(lab: KubeadmLab, pod: string): Promise<void> {
  const hasCrashed = async () =>
    /CrashLoopBackOff|RunContainerError/.test(await lab.kubectl(`get pod -n kube-system ${pod}`));
  await waitUntil(`${pod} to have crashed`, hasCrashed, { deadlineMs: 180_000 });
}
