# Miniflux, a feed reader, with PostgreSQL. Put DB_PASSWORD=… and ADMIN_PASSWORD=… into .env, then run `robonet app up`.
services:
  web:
    image: ${REGISTRY:-docker.io}/miniflux/miniflux:latest
    restart: unless-stopped
    ports:
      - 8080:8080
    environment:
      DATABASE_URL: postgres://feeds:${DB_PASSWORD:?letters and digits}@db/feeds?sslmode=disable
      RUN_MIGRATIONS: 1
      CREATE_ADMIN: 1
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD: ${ADMIN_PASSWORD:?for the user admin}
    depends_on:
      db:
        condition: service_healthy

  db:
    image: ${REGISTRY:-docker.io}/library/postgres:17-alpine
    restart: unless-stopped
    environment:
      POSTGRES_USER: feeds
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes:
      - database:/var/lib/postgresql/data
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U feeds
      interval: 5s
      start_period: 60s

volumes:
  database:

x-robonet:
  copies: 2
