{{- $name := include "plenary.name" . }}
{{- if and (not .Values.domain) (or .Values.nodeDomain .Values.tls.existingSecret) }}
{{- fail "`nodeDomain` and `tls.existingSecret` need `domain`: set it to the DNS name that all pods share" }}
{{- end }}
{{- /* `helm upgrade --reuse-values` has no defaults for values that an earlier chart lacks. */}}
{{- $telephone := .Values.telephone | default dict }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "plenary.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No pod becomes ready before the others run.
  podManagementPolicy: Parallel
  # Clients reconnect to a restarted pod before the next one stops.
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "plenary.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "plenary.selector" . | nindent 8 }}
      annotations:
        checksum/config: {{ .Values.config | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      # WebRTC needs the host's own addresses, and one UDP port for each media worker.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      enableServiceLinks: false
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds | int }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "plenary.selector" . | nindent 18 }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- $image := printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
      {{- if .Values.raiseSocketBuffers }}
      # These limits belong to the host, so a pod's `sysctls` can't set them.
      initContainers:
        - name: socket-buffers
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - sh
            - -ec
            - for limit in /proc/sys/net/core/[rw]mem_max; do [ `cat $limit` -ge 4194304 ] || echo 4194304 >$limit; done
          securityContext: { privileged: true, runAsNonRoot: false, runAsUser: 0, readOnlyRootFilesystem: true }
          resources: {{- toYaml .Values.resources | nindent 12 }}
      {{- end }}
      containers:
        - name: plenary
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [plenary, node, --config, /etc/plenary/plenary.toml]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: HOST_IP, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
            - { name: PLENARY__CONTROL__ADVERTISE, value: "$(POD_NAME).{{ include "plenary.nodes" . }}" }
            - { name: PLENARY__MEDIA_LINK__ADVERTISE, value: "$(POD_NAME).{{ include "plenary.nodes" . }}" }
            - { name: PLENARY__CONTROL__PEERS, value: {{ include "plenary.nodes" . }} }
            - name: PLENARY__BOOTSTRAP__NODES
              valueFrom:
                configMapKeyRef: { name: {{ $name }}, key: bootstrap-nodes }
            - name: PLENARY__BOOTSTRAP__SECRET
              valueFrom:
                secretKeyRef:
                  name: {{ .Values.bootstrap.existingSecret | default (printf "%s-bootstrap" $name) | quote }}
                  key: secret
            {{- $keys := dict "DOMAIN" .Values.domain "NODE_DOMAIN" .Values.nodeDomain "ACME__EMAIL" .Values.acme.email "ACME__DIRECTORY" .Values.acme.directory }}
            {{- range $key, $value := $keys }}
            {{- if $value }}
            - { name: PLENARY__TLS__{{ $key }}, value: {{ $value | quote }} }
            {{- end }}
            {{- end }}
            {{- if .Values.tls.existingSecret }}
            - { name: PLENARY__TLS__CERTIFICATE, value: /etc/plenary-tls/tls.crt }
            - { name: PLENARY__TLS__KEY, value: /etc/plenary-tls/tls.key }
            {{- end }}
            {{- if .Values.serviceMonitor.enabled }}
            # Metrics have no authentication, so they use only the host's address within the cluster.
            - { name: PLENARY__HTTP__METRICS_LISTEN, value: $(HOST_IP) }
            {{- end }}
            {{- with .Values.proxyProtocol }}
            - { name: PLENARY__HTTP__PROXY_PROTOCOL, value: {{ join "," . | quote }} }
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - { name: http, containerPort: 4500 }
            - { name: control, containerPort: 4510, protocol: UDP }
            - { name: media-link, containerPort: 4511, protocol: UDP }
            - { name: media, containerPort: 4520, protocol: UDP }
            {{- if .Values.domain }}
            - { name: https, containerPort: 443 }
            - { name: redirect, containerPort: 80 }
            {{- end }}
            {{- if $telephone.enabled }}
            - { name: sip-udp, containerPort: 5060, protocol: UDP }
            - { name: sip-tcp, containerPort: 5060 }
            - { name: sip-tls, containerPort: 5061 }
            {{- end }}
            {{- if .Values.serviceMonitor.enabled }}
            - { name: metrics, containerPort: 4502 }
            {{- end }}
          # With a domain, port 4500 binds loopback, which the kubelet shares with the pod.
          startupProbe:
            httpGet: { host: 127.0.0.1, port: http, path: /livez }
            periodSeconds: 5
            # A pod that waits for the others has no HTTP port yet, and a restart would not help it.
            failureThreshold: 100000
          livenessProbe:
            httpGet: { host: 127.0.0.1, port: http, path: /livez }
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          readinessProbe:
            httpGet: { host: 127.0.0.1, port: http, path: /readyz }
            periodSeconds: 2
            timeoutSeconds: 2
          # The node drains when it gets SIGTERM, which follows this hook.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - | {{- .Files.Get "files/pre-stop.sh" | trim | nindent 20 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL], add: [NET_BIND_SERVICE] }
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/plenary }
            - { name: config, mountPath: /etc/plenary, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.tls.existingSecret }}
            - { name: tls, mountPath: /etc/plenary-tls, readOnly: true }
            {{- end }}
            {{- if $telephone.existingSecret }}
            - { name: telephone, mountPath: /etc/plenary-telephone, readOnly: true }
            {{- end }}
      volumes:
        - { name: config, configMap: { name: {{ $name }} } }
        - { name: tmp, emptyDir: {} }
        {{- with .Values.tls.existingSecret }}
        - { name: tls, secret: { secretName: {{ . | quote }} } }
        {{- end }}
        {{- with $telephone.existingSecret }}
        - { name: telephone, secret: { secretName: {{ . | quote }} } }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | quote }}
