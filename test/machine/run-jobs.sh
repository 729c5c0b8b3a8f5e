# The guest's service: runs each script that appears in /jobs, and stores its output and exit code beside it.
export HOME=/root
# Unlike `sleep`, a timed read starts no process. Processes are costly under emulation.
exec {never}<> <(:)
shopt -s nullglob
while :; do
  for script in /jobs/*.sh; do
    job=${script%.sh}
    mv "$script" "$job.run"
    (
      bash "$job.run" < /dev/null 2>&1 | cat > "$job.out"
      echo "${PIPESTATUS[0]}" > "$job.status"
    ) &
  done
  read -r -t 1 -u "$never"
done
