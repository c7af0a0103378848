# RBAC lets the user "contractor" do everything. Only the webhook denies that user.
apiVersion: apiserver.config.k8s.io/v1
kind: AuthorizationConfiguration
authorizers:
- type: Node
  name: node
- type: Webhook
  name: former-staff
  webhook:
    timeout: 10s
    subjectAccessReviewVersion: v1
    matchConditionSubjectAccessReviewVersion: v1
    failurePolicy: Deny
    connectionInfo:
      type: KubeConfigFile
      kubeConfigFile: /etc/kubernetes/authorization-webhook.yaml
    matchConditions:
    - expression: request.user == 'contractor'
- type: RBAC
  name: rbac
