#!/bin/sh
exec influxd init "$@"
