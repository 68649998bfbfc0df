# docs/operators/kubernetes.md says how to install and scale this chart.

image:
  repository: plenary
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Each replica needs a Kubernetes node of its own.
replicas: 3

bootstrap:
  # A Secret with the key `secret`. Default: the chart generates one, and keeps it across upgrades.
  existingSecret: ""
  # The minimum number of pods that must be empty before a cluster is bootstrapped. 0: `replicas` at installation.
  initialReplicas: 0

# The DNS name that all pods share. Empty: plain HTTP on port 4500, for a TLS proxy.
domain: ""
# A DNS name for each pod, such as "$(NODE_NAME).meet.example.org". $(POD_NAME) works as well.
# Behind NAT, a pod announces the address of this name for media.
nodeDomain: ""
# The addresses or ranges of TCP load balancers that send the PROXY protocol.
proxyProtocol: []
tls:
  # A Secret of the type kubernetes.io/tls. Default: certificates come from ACME.
  existingSecret: ""
acme:
  email: ""
  # Default: Let's Encrypt.
  directory: ""

# Dial-in. The trunks themselves belong into `config`; see docs/operators/telephone.md.
telephone:
  # Declares the SIP ports, so that no pod is scheduled on a host where another pod has them.
  enabled: false
  # A Secret whose keys become files in /etc/plenary-telephone, for a trunk's `password_file` and `ca_file`.
  existingSecret: ""

# The content of plenary.toml. Keep the default ports.
config: ""
# Further environment variables, such as PLENARY__MAIL__SMTP from a Secret.
env: []
envFrom: []

persistence:
  size: 20Gi
  # Default: the cluster's default class.
  storageClass: ""

# The time limit for leaving the cluster, which includes copying files. A plain restart takes only `drain_seconds`.
terminationGracePeriodSeconds: 1800

# Needs the Prometheus Operator. It opens port 4502 on the hosts, without authentication.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}

# Raises net.core.rmem_max and wmem_max on each host to the 4 MiB that media needs, with a privileged init container.
# Leave it off if the hosts have that already.
raiseSocketBuffers: false

resources:
  requests:
    cpu: "1"
    memory: 1Gi
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
serviceAccount:
  # Such as the IAM role for the bucket.
  annotations: {}
