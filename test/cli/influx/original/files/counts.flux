from(bucket: "home") |> range(start: 0) |> count() |> keep(columns: ["_measurement", "_value"]) |> group() |> sort(columns: ["_measurement", "_value"])
