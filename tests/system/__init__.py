"""System tests: they need root, namespaces or third-party programs."""
