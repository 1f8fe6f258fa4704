# What this repository deploys. `kubewire init` proposes such a file.
environments:
  production:
    sources:
      - directory: manifests
    networks:
      pods: [10.244.0.0/16]

diff:
  failOn: [exposed, lostProtections, cut, opened, notCompared]
  harmlessValues: [image.tag, resources.limits.*, resources.requests.*]

lint:
  failOn: error
