apiVersion: v2
name: sherd
description: A distributed SQL database that speaks PostgreSQL's protocol
type: application
version: 1.0.0-rc.1
appVersion: 1.0.0-rc.1
kubeVersion: ">=1.25.0-0"
