# What `hearsay nemesis --attach statefulset/NAME` needs: a namespace for hearsay's pods, and permission to run them there.
# Replace "shop" with your members' namespace. A cluster-admin needs only the namespace.
# Permission to create pods in this namespace amounts to root on the nodes.
apiVersion: v1
kind: Namespace
metadata:
  name: hearsay
  # The injector on each node enters the network namespaces of that node's members.
  labels: { pod-security.kubernetes.io/enforce: privileged }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: hearsay, namespace: hearsay }
---
# Watching members needs only read access.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: hearsay-read, namespace: shop }
rules:
  - { apiGroups: [apps], resources: [statefulsets, deployments], verbs: [get] }
  - { apiGroups: [''], resources: [pods, pods/log], verbs: [get, list, watch] }
  - { apiGroups: [''], resources: [pods/portforward], verbs: [get, create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: hearsay-read, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: hearsay-read }
subjects: [{ kind: ServiceAccount, name: hearsay, namespace: hearsay }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: hearsay-hurt, namespace: hearsay }
rules:
  - { apiGroups: [''], resources: [pods, configmaps], verbs: [get, list, watch, create, delete, deletecollection] }
  - { apiGroups: [''], resources: [pods/attach, pods/exec], verbs: [get, create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: hearsay-hurt, namespace: hearsay }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: hearsay-hurt }
subjects: [{ kind: ServiceAccount, name: hearsay, namespace: hearsay }]
---
# Only for --replace and --rollout. Without other faults, these two roles are enough, and hearsay needs no namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: hearsay-replace, namespace: shop }
rules:
  - { apiGroups: [''], resources: [pods], verbs: [delete] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: hearsay-replace, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: hearsay-replace }
subjects: [{ kind: ServiceAccount, name: hearsay, namespace: hearsay }]
---
# Only for `--cluster kubernetes`, which runs the built-in protocols on all nodes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: hearsay-nodes }
rules:
  - { apiGroups: [''], resources: [nodes], verbs: [get, list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: hearsay-nodes }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: hearsay-nodes }
subjects: [{ kind: ServiceAccount, name: hearsay, namespace: hearsay }]
