apiVersion: v2
name: sherd
description: A distributed SQL database that speaks PostgreSQL's protocol
type: application
version: 0.9.1
appVersion: 0.9.1
kubeVersion: ">=1.25.0-0"
