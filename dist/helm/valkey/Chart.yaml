apiVersion: v2
name: valkey
description: Valkey-compatible servers under sentinels, with a service that follows the primary
type: application
version: 0.8.0
appVersion: "0.8.0"
