apiVersion: v2
name: valkey
description: Valkey-compatible servers under sentinels, with a service that follows the primary
type: application
version: 0.7.0
appVersion: "0.7.0"
