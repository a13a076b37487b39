apiVersion: v2
name: sherd
description: A distributed SQL database that speaks PostgreSQL's protocol
type: application
version: 0.11.0
appVersion: 0.11.0
kubeVersion: ">=1.25.0-0"
