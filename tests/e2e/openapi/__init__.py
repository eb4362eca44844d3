"""These tests send requests that are generated from the OpenAPI document."""
