# How a sherd node logs; named by log.config in sherd.yaml. Every key is here, with its default.

# The lowest level that is logged: debug, info, warn, error.
level: info

# text writes readable lines. json writes one object for each line, with time, level, component, node, message.
format: text

# system.log has every line; from this level on a line also goes to error.log.
error_log_level: warn

# true writes the lines of system.log to standard error too, where a container engine collects them.
stderr: false

rotate:
  # A file that would exceed this size is rotated to <file>.1, the previous one to <file>.2, and so on.
  size: 64MB
  # The number of rotated files that are kept; 0 keeps none.
  keep: 5

# Levels of single components, where they differ from the level above.
components:
  raft: info
  rpc: info
