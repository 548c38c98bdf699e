/** How eleven popular apps start and check their health (docs/reference/popular-apps.md), acted by nginx with shorter times. */
import { constrainedAuthority, issueCertificate } from '#agent/platform/http/certificate.ts';
import { tinyImage } from '../stage/container-image.ts';

const IMAGE = 'localhost/model:1';
const AUTHORITY = constrainedAuthority(['local']);
const TLS = issueCertificate(AUTHORITY.cert + AUTHORITY.key, ['frigate.local'], Date.now());
const NGINX = `
serve() {
  echo root:x:0:0::/: >/etc/passwd; echo root:x:0: >/etc/group
  echo "user root; daemon off; master_process off; pid /tmp/pid; events {} http { access_log off;
    $(for kind in client_body proxy fastcgi uwsgi scgi; do echo "$kind"_temp_path "/tmp/$kind;"; done)
    server { listen $1; $2 } }" >/tmp/nginx.conf
  exec /usr/sbin/nginx -e stderr -c /tmp/nginx.conf
}
page() { touch /tmp/healthy; serve "$1" "$2 return 200 'version $VERSION, start $(wc -l </data/starts)';"; }
start_page() { touch /tmp/healthy; serve "$1" "return $2 migrating;" & migrate; kill $!; wait; }
migrate() { [ ! -e /data/half ] || exit 1; touch /data/half; sleep $((VERSION * 25 - 24)); rm /data/half; }
echo >>/data/starts`;

/** Its own check gives up long before a migration ends. */
export const modelImage = (): Promise<Buffer> =>
  tinyImage({
    name: IMAGE,
    text: '',
    programs: ['/usr/sbin/nginx'],
    applets: ['rm'],
    config: { Healthcheck: { Test: ['CMD', 'test', '-e', '/tmp/healthy'], Interval: 5e9, Retries: 1 } },
  });

/** Its page shows its version, and how often it has been started. */
export const container = (script, more = {}) => ({
  image: IMAGE,
  restart: 'always',
  command: ['sh', '-c', `${NGINX}\n${script}`.replaceAll('$', '$$$$')],
  ...more,
});

export const UNCHECKED = { healthcheck: { disable: true } };
const ON_HOST = { network_mode: 'host' };
const TURNS_UNHEALTHY =
  'touch /tmp/healthy; until wget -qO- $PAGE >/dev/null; do sleep 1; done; sleep 25; rm /tmp/healthy; sleep 9999';

/** `url` is the page on a host with Docker. With `migrates`, version 2 is slow to start. `waitS` lets a side container fail. */
export const APPS = {
  immich: {
    url: 'http://127.0.0.1:2283',
    web: container('migrate; page 2283', { ports: ['2283:2283'] }),
    others: { learning: container(`PAGE=web:2283; ${TURNS_UNHEALTHY}`) },
    waitS: 40,
  },
  nextcloud: {
    url: 'http://127.0.0.1:8080',
    web: container('migrate; page 80', { ...UNCHECKED, ports: ['8080:80'], volumes: ['/srv/html:/data'] }),
    migrates: true,
  },
  jellyfin: {
    url: 'http://127.0.0.1:8096',
    web: container('start_page 8096 503; page 8096', ON_HOST),
    migrates: true,
  },
  homeassistant: {
    url: 'http://127.0.0.1:8123',
    web: container(
      "httpd -p 1400 -h /tmp; httpd -p 127.0.0.1:1984 -h /www; sleep 5; page 8123 'if ($http_x_forwarded_for) { return 400; }'",
      { ...ON_HOST, ...UNCHECKED },
    ),
  },
  paperless: {
    url: 'http://127.0.0.1:8000',
    web: container('migrate; page 8000', { ports: ['8000:8000'] }),
    migrates: true,
  },
  vaultwarden: {
    url: 'http://127.0.0.1:8001',
    web: container('page 80', { ports: ['127.0.0.1:8001:80'] }),
    publish: true,
  },
  pihole: {
    url: 'http://127.0.0.1:80',
    web: container('migrate; page 80', { ports: ['53:53/tcp', '67:67/udp', '80:80', '443:443'] }),
  },
  zigbee2mqtt: {
    url: 'http://127.0.0.1:8082',
    web: container('sleep 40; page 8080', { ...UNCHECKED, ports: ['8082:8080'] }),
  },
  frigate: {
    url: 'https://127.0.0.1:8971',
    web: container(
      `echo '${TLS.cert}${TLS.key}' >/tmp/pem; page '8971 ssl' 'ssl_certificate /tmp/pem; ssl_certificate_key /tmp/pem;'`,
      { ports: ['8971:8971', '8554:8554', '8555:8555'] },
    ),
  },
  gluetun: {
    url: 'http://127.0.0.1:8085',
    web: container('page 8085', { ...UNCHECKED, network_mode: 'service:vpn' }),
    others: {
      vpn: container(`PAGE=127.0.0.1:8085; ${TURNS_UNHEALTHY}`, { ports: ['8888:8888', '8388:8388', '8085:8085'] }),
    },
    waitS: 55,
  },
  syncthing: {
    url: 'http://127.0.0.1:8384',
    web: container('start_page 8384 200; page 8384', { ports: ['22000:22000', '8384:8384'] }),
    migrates: true,
  },
};

export function composeOf({ web, others = {}, publish }, VERSION = 1, settings = {}): string {
  const services = { ...others, web: { volumes: ['data:/data'], ...web, environment: { VERSION } } };
  return JSON.stringify({ services, volumes: { data: {} }, 'x-robonet': { publish, ...settings } });
}
