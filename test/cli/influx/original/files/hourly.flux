option task = {name: "hourly", every: 1h, offset: 5m}

from(bucket: "home") |> range(start: -1h)
