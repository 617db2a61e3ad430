apiVersion: v2
name: odradek
description: A message broker that speaks Kafka's protocol
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.30.0-0"
