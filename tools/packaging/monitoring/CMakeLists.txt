# Alert rules for Prometheus and a dashboard for Grafana, as docs/operators/monitoring.md describes them.
include(GNUInstallDirs)
install(FILES alerts.yml grafana.json DESTINATION ${CMAKE_INSTALL_DATADIR}/vertx-cluster/monitoring)
