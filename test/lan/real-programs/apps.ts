/** The project of each real program, and how a client uses it at its name. Outside calls are turned off. */

interface App {
  /** `$AGE` is the images' tag. */
  readonly compose: string;
  readonly files?: Readonly<Record<string, string>>;
  /** What the owner does once after the installation, and after the update. */
  readonly setUp?: string;
  readonly afterUpdate?: string;
  /** Stores `$word`. */
  readonly write: string;
  /** Prints the stored words. */
  readonly read: string;
  /** Prints a line for each of the app's programs. */
  readonly version: string;
}

const CURL = 'curl -fsS -m 120';
const GITEA = `${CURL} -u owner:hunter22 http://gitea.local/api/v1`;
const SYNCTHING = `${CURL} -H X-API-Key:hunter22 http://syncthing.local/rest`;
const WORDPRESS = `${CURL} -b cookies -c cookies http://wordpress.local`;
const QBITTORRENT = `${CURL} http://qbittorrent.local/api/v2`;
const RADICALE = `${CURL} -u owner:hunter22 http://radicale.local/owner`;
const SMBCLIENT = 'robonet app exec samba -- smbclient -N //samba.local/share -c';

export const APPS: Readonly<Record<string, App>> = {
  gitea: {
    compose: `services:
  server:
    image: localhost/gitea:$AGE
    restart: always
    environment: {GITEA_WORK_DIR: /data, GITEA_CUSTOM: /data/custom, HOME: /data}
    ports: ['3000:3000', '2222:2222']
    volumes: [./gitea:/data]`,
    files: {
      'gitea/custom/conf/app.ini': `RUN_USER = nobody
[server]
ROOT_URL = http://gitea.local/
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
`,
    },
    setUp:
      'robonet app exec gitea -- gitea admin user create --admin --username owner --password hunter22 --email owner@example.test',
    write: `${GITEA}/user/repos --json '{"name": "'$word'", "auto_init": true}'`,
    read: `names=$(${GITEA}/user/repos | grep -oP '"full_name":"\\Kowner/\\w+')
for name in $names; do ${GITEA}/repos/$name/raw/README.md; done`,
    version: `${GITEA}/version`,
  },
  syncthing: {
    compose: `services:
  syncthing:
    image: localhost/syncthing:$AGE
    restart: unless-stopped
    environment:
      HOME: /var/syncthing
      STHOMEDIR: /var/syncthing/config
      STGUIADDRESS: 0.0.0.0:8384
      STGUIAPIKEY: $PASSWORD
    ports: ['8384:8384', '22000:22000/tcp', '22000:22000/udp']
    volumes: [./state:/var/syncthing]
    healthcheck: {test: 'wget -qO- http://127.0.0.1:8384/rest/noauth/health | grep OK', interval: 1m, timeout: 10s}`,
    write: `${SYNCTHING}/config/folders --json '{"id": "'$word'", "path": "/var/syncthing/'$word'"}'`,
    read: `${SYNCTHING}/config/folders`,
    version: `${SYNCTHING}/system/version | grep '"version"'`,
  },
  'node-red': {
    compose: `services:
  node-red:
    image: localhost/node-red:$AGE
    restart: unless-stopped
    ports: ['1880:1880']
    volumes: [data:/data]
volumes: {data: {}}`,
    write: `${CURL} http://node-red.local/flow --json '{"label": "'$word'", "nodes": []}'`,
    read: `${CURL} http://node-red.local/flows`,
    version: `${CURL} http://node-red.local/settings | grep -o '"version":"[^"]*"'`,
  },
  wordpress: {
    compose: `services:
  web:
    image: localhost/wordpress:$AGE
    restart: always
    init: true
    environment: [PASSWORD]
    ports: ['8000:80']
    depends_on: {db: {condition: service_healthy}}
  db:
    image: localhost/mariadb:$AGE
    restart: always
    environment: [PASSWORD]
    volumes: [db:/var/lib/mysql]
    healthcheck: {test: 'mariadb -h 127.0.0.1 -u wordpress -p$$PASSWORD -e "select 1"', start_period: 5m}
volumes: {db: {}}`,
    setUp: `${WORDPRESS}/wp-admin/install.php?step=2 -d 'weblog_title=Home&user_name=owner&admin_password=hunter22&admin_password2=hunter22&admin_email=owner@example.test&blog_public=0'`,
    afterUpdate: `${WORDPRESS}/wp-admin/upgrade.php?step=1`,
    write: `${WORDPRESS}/wp-login.php -d 'log=owner&pwd=hunter22'
nonce=$(${WORDPRESS}/wp-admin/admin-ajax.php?action=rest-nonce)
${WORDPRESS}/?rest_route=/wp/v2/posts -d "_wpnonce=$nonce&title=$word&status=publish"`,
    read: `${WORDPRESS}/?rest_route=/wp/v2/posts`,
    version: `${WORDPRESS}/wp-links-opml.php | grep -o 'WordPress/[0-9.]*'
robonet app exec wordpress db -- mariadb -Ne 'select version()'`,
  },
  qbittorrent: {
    compose: `services:
  qbittorrent:
    image: localhost/qbittorrent:$AGE
    restart: unless-stopped
    ports: ['8080:8080', '6881:6881', '6881:6881/udp']
    volumes: [./config:/config]`,
    files: {
      'config/qBittorrent/config/qBittorrent.conf': String.raw`[LegalNotice]
Accepted=true
[BitTorrent]
Session\DHTEnabled=false
Session\LSDEnabled=false
Session\PeXEnabled=false
Session\Port=6881
[Network]
PortForwardingEnabled=false
[Preferences]
Connection\ResolvePeerCountries=false
WebUI\UseUPnP=false
WebUI\AuthSubnetWhitelist=0.0.0.0/0
WebUI\AuthSubnetWhitelistEnabled=true
`,
    },
    write: `${QBITTORRENT}/torrents/createCategory -d category=$word`,
    read: `${QBITTORRENT}/torrents/categories`,
    version: `${QBITTORRENT}/app/version`,
  },
  radicale: {
    compose: `services:
  radicale:
    image: localhost/radicale:$AGE
    restart: unless-stopped
    ports: ['5232:5232']
    volumes: [/data]`,
    write: `${RADICALE}/$word/ -X MKCALENDAR`,
    read: `${RADICALE}/ -X PROPFIND -H Depth:1`,
    version: 'robonet app exec radicale -- python3 -m radicale --version',
  },
  samba: {
    compose: `services:
  samba:
    image: localhost/samba:$AGE
    restart: always
    ports: ['445:445']
    volumes: [share:/share, ./smb.conf:/etc/samba/smb.conf:ro]
volumes: {share: {}}`,
    files: {
      'smb.conf':
        '[global]\nmap to guest = bad user\nload printers = no\n[share]\npath = /share\nguest ok = yes\nread only = no\n',
    },
    write: `${SMBCLIENT} "put /etc/passwd $word"`,
    read: `${SMBCLIENT} ls`,
    version: 'robonet app exec samba -- smbd --version',
  },
  mosquitto: {
    compose: `services:
  broker:
    image: localhost/mosquitto:$AGE
    restart: always
    ports: ['1883:1883']
    volumes: [./config:/mosquitto/config, ./data:/mosquitto/data]`,
    files: {
      'config/mosquitto.conf':
        'listener 1883\nallow_anonymous true\npersistence true\npersistence_location /mosquitto/data/\nautosave_interval 5\n',
    },
    write: 'robonet app exec mosquitto -- mosquitto_pub -h mosquitto.local -t words/$word -m $word -r -q 1',
    read: "robonet app exec mosquitto -- mosquitto_sub -h mosquitto.local -t 'words/#' -W 3 || [ $? = 27 ]",
    version: "robonet app exec mosquitto -- mosquitto_sub -h mosquitto.local -t '$SYS/broker/version' -C 1 -W 20",
  },
};
