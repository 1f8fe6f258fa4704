scenario: yaml-bodies
about: A YAML body is read in the dialect of Kubernetes, YAML 1.1, in a create and in a server-side apply.
steps:
  - name: a leading zero is octal, and yes is a boolean
    do: POST /api/v1/namespaces/{{ns}}/pods
    query: {dryRun: All}
    headers: {content-type: application/yaml}
    body: |
      metadata: {name: a}
      spec:
        enableServiceLinks: yes
        containers: [{name: a, image: a}]
        volumes: [{name: a, secret: {secretName: a, defaultMode: 0400}}]
    expect: {status: 201, body: {spec: {enableServiceLinks: true, volumes: [{secret: {defaultMode: 256}}]}}}
  - name: on is not a string
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    headers: {content-type: application/yaml}
    body: "metadata: {name: a}\ndata: {a: on}\n"
    expect: {status: 400}
  - name: quoted, it is
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    headers: {content-type: application/yaml}
    body: "---\nmetadata: {name: a}\ndata: {a: 'on'}\n"
    expect: {status: 201, body: {data: {a: 'on'}}}
  - name: only the first document counts
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    headers: {content-type: application/yaml}
    body: "metadata: {name: first}\n---\nmetadata: {name: second}\n"
    expect: {status: 201, body: {metadata: {name: first}}}
  - name: the last of two keys wins
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    headers: {content-type: application/yaml}
    body: "metadata: {name: twice}\ndata: {a: b, a: c}\n"
    expect: {status: 201, body: {data: {a: c}}}
  - name: strict validation rejects two keys
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    query: {fieldValidation: Strict}
    headers: {content-type: application/yaml}
    body: "metadata: {name: strict}\ndata: {a: b, a: c}\n"
    expect: {status: 400}
  - name: an alias is expanded
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    headers: {content-type: application/yaml}
    body: "metadata: {name: alias, labels: &labels {a: b}}\ndata: *labels\n"
    expect: {status: 201, body: {data: {a: b}}}
  - name: nested aliases that multiply the document are rejected
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    headers: {content-type: application/yaml}
    body: |
      metadata: {name: nested}
      a: &a [x, x, x, x, x, x, x, x]
      b: &b [*a, *a, *a, *a, *a, *a, *a, *a]
      c: &c [*b, *b, *b, *b, *b, *b, *b, *b]
      d: &d [*c, *c, *c, *c, *c, *c, *c, *c]
      e: [*d, *d, *d, *d, *d, *d, *d, *d]
    expect: {status: 400}
  - name: a syntax error
    do: POST /api/v1/namespaces/{{ns}}/configmaps
    headers: {content-type: application/yaml}
    body: "metadata: {name: [\n"
    expect: {status: 400}
  - name: apply reads yes as a boolean
    do: PATCH /api/v1/namespaces/{{ns}}/configmaps/applied
    query: {fieldManager: tester}
    headers: {content-type: application/apply-patch+yaml}
    body: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: applied}\nimmutable: yes\n"
    expect: {status: 201, body: {immutable: true}}
  - name: a strict apply rejects two keys
    do: PATCH /api/v1/namespaces/{{ns}}/configmaps/strict
    query: {fieldManager: tester, fieldValidation: Strict}
    headers: {content-type: application/apply-patch+yaml}
    body: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: strict}\ndata: {a: b, a: c}\n"
    expect: {status: 400}
