package command

import "os"

// ContainerVariable is the environment variable that the container image sets to "true".
const ContainerVariable = "HEDGEHOG_CONTAINER"

// ContainerStart is the command that starts the node of deploy/container/compose.yaml.
const ContainerStart = "docker compose up --detach"

// InContainer reports whether the program runs in the project's container image.
func InContainer() bool { return os.Getenv(ContainerVariable) == "true" }
