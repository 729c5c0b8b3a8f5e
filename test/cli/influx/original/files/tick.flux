option task = {name: "tick", every: 1s}

from(bucket: "home") |> range(start: -1h)
