# Scrapes the nodes of ../docker-compose.yml. For another cluster, change the targets.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: quorate
    static_configs:
      - targets: [n1:7700, n2:7700, n3:7700]
