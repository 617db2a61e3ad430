# The Prometheus of docker-compose.yml.
apiVersion: 1
datasources:
  - name: Prometheus
    uid: prometheus
    type: prometheus
    access: proxy
    url: http://prometheus:9090
    isDefault: true
    jsonData:
      httpMethod: POST
      # Must equal the scrape interval: Grafana derives $__rate_interval from it.
      timeInterval: 10s
