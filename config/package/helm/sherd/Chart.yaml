apiVersion: v2
name: sherd
description: A distributed SQL database that speaks PostgreSQL's protocol
type: application
version: 0.6.1
appVersion: 0.6.1
kubeVersion: ">=1.25.0-0"
