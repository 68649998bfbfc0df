apiVersion: v2
name: plenary
description: Video meetings on a cluster of identical nodes
type: application
version: 0.7.0
appVersion: "0.7.0"
kubeVersion: ">=1.25.0-0"
