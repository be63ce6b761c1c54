# A configuration of Prometheus for one machine: prometheus --config.file prometheus.yaml. A bank takes the lines about the party and
# its own alerts, the operator those about the log. The parties and the watch serve metrics where their configuration says so.
global: {scrape_interval: 10s, evaluation_interval: 10s}
rule_files: [bank-alerts.yaml, operator-alerts.yaml, month-alerts.yaml] # the last is for everybody
scrape_configs:
  - job_name: riskprop-party # down between two sessions
    static_configs: [{targets: ["127.0.0.1:9101"]}]
  - job_name: riskprop-log
    static_configs: [{targets: ["127.0.0.1:9102"]}]
  - job_name: node # with --collector.textfile.directory as in the party's metrics_folder
    static_configs: [{targets: ["127.0.0.1:9100"]}]
