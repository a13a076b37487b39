# The logger of the container image: the engine collects standard error. /usr/share/sherd/logger.yaml explains every key.
stderr: true
