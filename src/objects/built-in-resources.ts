// The built-in resources of Kubernetes, by the name that the API server uses for them in etcd keys.

export interface ResourceType {
  /** Empty for the core group. */
  readonly group: string;
  /** The plural name in API paths. */
  readonly resource: string;
  readonly kind: string;
}

const kindsByGroup: Readonly<Record<string, string>> = {
  "": `ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume PersistentVolumeClaim Pod PodTemplate
    ReplicationController ResourceQuota Secret Service ServiceAccount`,
  "admissionregistration.k8s.io": `MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration
    ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration`,
  "apiextensions.k8s.io": "CustomResourceDefinition",
  "apiregistration.k8s.io": "APIService",
  apps: "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet",
  autoscaling: "HorizontalPodAutoscaler",
  batch: "CronJob Job",
  "certificates.k8s.io": "CertificateSigningRequest ClusterTrustBundle PodCertificateRequest",
  "coordination.k8s.io": "Lease LeaseCandidate",
  "discovery.k8s.io": "EndpointSlice",
  "flowcontrol.apiserver.k8s.io": "FlowSchema PriorityLevelConfiguration",
  "networking.k8s.io": "IPAddress Ingress IngressClass NetworkPolicy ServiceCIDR",
  "node.k8s.io": "RuntimeClass",
  policy: "PodDisruptionBudget PodSecurityPolicy",
  "rbac.authorization.k8s.io": "ClusterRole ClusterRoleBinding Role RoleBinding",
  "resource.k8s.io": "DeviceClass DeviceTaintRule ResourceClaim ResourceClaimTemplate ResourceSlice",
  "scheduling.k8s.io": "PriorityClass",
  "storage.k8s.io": "CSIDriver CSINode CSIStorageCapacity StorageClass VolumeAttachment VolumeAttributesClass",
};

/** Resources whose keys do not use their plural name. Source: SpecialDefaultResourcePrefixes in Kubernetes' pkg/kubeapiserver. */
const specialDirectories: Readonly<Record<string, string>> = {
  CustomResourceDefinition: "apiextensions.k8s.io/customresourcedefinitions",
  APIService: "apiregistration.k8s.io/apiservices",
  Endpoints: "services/endpoints",
  Ingress: "ingress",
  Node: "minions",
  PodSecurityPolicy: "podsecuritypolicy",
  ReplicationController: "controllers",
  Service: "services/specs",
};

function pluralOf(kind: string): string {
  const name = kind.toLowerCase();
  if (name === "endpoints") return name;
  if (name.endsWith("s")) return `${name}es`;
  return name.endsWith("y") ? `${name.slice(0, -1)}ies` : `${name}s`;
}

/** The part of a key between the API server's prefix and the namespace or name -> the resource. */
export const builtInResources: ReadonlyMap<string, ResourceType> = new Map(
  Object.entries(kindsByGroup).flatMap(([group, kinds]) =>
    kinds.split(/\s+/).map((kind): [string, ResourceType] => {
      const resource = pluralOf(kind);
      return [specialDirectories[kind] ?? resource, { group, resource, kind }];
    }),
  ),
);
