apiVersion: v2
name: odradek
description: A message broker that speaks Kafka's protocol
type: application
version: 0.6.0-dev
appVersion: 0.6.0-dev
kubeVersion: ">=1.30.0-0"
