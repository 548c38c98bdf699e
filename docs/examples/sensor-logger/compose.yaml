services:
  logger:
    build: .
    restart: unless-stopped
    environment:
      INTERVAL: 60
    volumes:
      - data:/data
    deploy:
      mode: global
      update_config:
        parallelism: 2
        monitor: 10s

volumes:
  data:

x-robonet:
  environment:
    room=cellar: { INTERVAL: 10 }
