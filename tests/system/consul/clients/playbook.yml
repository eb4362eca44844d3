# This playbook uses Ansible's modules for Consul. The variable `agent_port` names a member.
- hosts: localhost
  connection: local
  gather_facts: false
  module_defaults:
    community.general.consul_kv: &agent {host: 127.0.0.1, port: "{{ agent_port }}"}
    community.general.consul_session: *agent
    community.general.consul: *agent
  tasks:
    - community.general.consul_kv: {key: play/a, value: one}
      register: first
    - community.general.consul_kv: {key: play/a, value: one}
      register: again
    - community.general.consul_session: {name: play, delay: 0}
      register: session
    - community.general.consul_kv: {key: play/a, value: held, session: "{{ session.session_id }}", state: acquire}
      register: acquired
    - community.general.consul_kv: {key: play/a}
      register: held
    - community.general.consul_session: {id: "{{ session.session_id }}", state: absent}
    - community.general.consul_session: {state: list}
      register: left
    - community.general.consul_kv: {key: play/, recurse: true, state: absent}
      register: removed
    - community.general.consul: {service_name: web, service_port: 80, tags: [blue]}
      register: service
    - community.general.consul: {service_name: web, service_port: 80, tags: [blue]}
      register: same_service
    - ansible.builtin.assert:
        that:
          - first.changed and not again.changed and acquired.changed and removed.changed
          - held.data.Value == "held" and held.data.Session == session.session_id
          - left.sessions == []
          - service.service_id == "web" and not same_service.changed
