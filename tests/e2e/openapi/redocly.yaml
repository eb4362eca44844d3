# lint.mjs checks docs/openapi.yaml against these rules.
extends:
  - recommended-strict
rules:
  # No licence has been chosen yet.
  info-license: off
  info-license-strict: off
  component-name-unique: error
  no-invalid-parameter-examples: error
  no-invalid-schema-examples: error
  no-required-schema-properties-undefined: error
  operation-4xx-problem-details-rfc7807: error
  operation-singular-tag: error
  operation-tag-defined: error
  parameter-description: error
  # Every response carries these headers.
  response-contains-header:
    severity: error
    names:
      2xx: [Gavel-Revision, Gavel-Leader, X-Request-Id]
      304: [Gavel-Revision, Gavel-Leader, X-Request-Id]
      4xx: [Gavel-Revision, Gavel-Leader, X-Request-Id, Cache-Control]
      5xx: [Gavel-Revision, Gavel-Leader, X-Request-Id, Cache-Control]
