#!/bin/sh
exec node /opt/hyperbyte/bin/influxdb-image.js "$@"
