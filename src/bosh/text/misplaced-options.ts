// What init, capture and doctor say about the options of a Cloud Foundry when they are given for something else.

export const notAFoundation =
  "--load-balancer, --blobstore, --blobstore-plan and --pas-release apply only to a Cloud Foundry";
