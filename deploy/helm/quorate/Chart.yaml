apiVersion: v2
name: quorate
description: A replicated log for records that must not get lost. See docs/guides/kubernetes.md.
version: 0.1.0
# A StatefulSet numbers its pods from 1 since then.
kubeVersion: ">=1.31.0-0"
