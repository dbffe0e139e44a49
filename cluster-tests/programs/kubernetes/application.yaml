# An application without any secret: it logs in with its service account.
apiVersion: v1
kind: Pod
metadata: {name: application}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: application
      image: test/image:1
      command: [sh, -c, "echo from a pod | quorate append shop.orders --bootstrap log.shop.svc --timeout 1m"]
      workingDir: /login
      env:
        - {name: QUORATE_TOKEN_FILE, value: /login/token}
        - {name: QUORATE_CA_FILE, value: /login/ca.crt}
      volumeMounts: [{name: login, mountPath: /login}]
      resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {cpu: 2, memory: 1Gi}}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
  volumes:
    - name: login
      projected:
        sources:
          - serviceAccountToken: {path: token, audience: log}
          - configMap: {name: log-ca}
