import { expect, test } from 'vitest';
import { blankNode, destroy, eventually, provision, sh, siteHosts, startS3 } from './stage/backup-site.ts';
import { tinyImage } from './stage/container-image.ts';
import { useLan } from './stage/lan.ts';
import { startRegistry } from './stage/registry.ts';

const TIMEOUT_MS = 1_200_000;
const laptop = (script, stdin?) => sh(lan.host('laptop'), script, stdin);
const nas = (script) => sh(lan.host('nas'), script);
const sftp = (folder) => `admin@${lan.host('nas').address}:${folder}`;
const page = (app) => eventually(lan.host('nas'), `curl -fsSkL -m 5 http://${app}.local/`);
// It has the shape of the example app, which `npm start` restores: a pulled image, two containers and a private value.
const FEEDS = `services:
  web:
    image: \${REGISTRY}/feeds:1
    ports: ['8080:8080']
    command: [sh, -c, 'wget -O /www/index.html http://db:8080/ && exec httpd -f -p 8080 -h /www']
    restart: unless-stopped
    depends_on: {db: {condition: service_healthy}}
  db:
    image: \${REGISTRY}/feeds:1
    environment: {PASSWORD: '\${DB_PASSWORD}'}
    command: [sh, -c, '[ $$PASSWORD = hunter11 ] && touch /data/index.html && exec httpd -f -p 8080 -h /data']
    restart: unless-stopped
    volumes: [database:/data]
    healthcheck: {test: 'wget -qO- http://127.0.0.1:8080/', interval: 5s}
volumes:
  database:
x-robonet:
  copies: 2
`;
// Each start calls the NAS, so a copy with a network would show there.
const notes = (address) => `services:
  web:
    image: localhost/tiny:1
    ports: ['8081:8080']
    command: [sh, -c, 'wget -qO- http://${address}:81/; [ ! -e /data/broken ] && exec httpd -f -p 8080 -h /data']
    volumes: [data:/data, /srv/media:/media, ./site:/www:ro]
volumes:
  data:
`;

/** What each feature lists, without times and nodes. */
async function listings() {
  const commands = {
    'app list': ['name', 'image', 'digest', 'command', 'links'],
    'secret list': ['name'],
    'image list': ['digest', 'tags', 'isPushed'],
    'name list': ['name', 'service'],
    'volume list': ['service', 'name'],
    'kv list': ['key', 'value'],
    'store ls': ['name', 'etag'],
    'config get images.insecure': ['key', 'value'],
    'workflow list': ['name', 'version'],
    'alerts rules': ['name', 'repeatMs'],
    'plugin list': ['name', 'digest'],
    'operator list': ['name', 'role'],
    schedule: ['sentence'],
    'store s3-key list': ['accessKeyId', 'buckets'],
    'volume retention notes': ['retention'],
    'auto-update list': ['schedule', 'minAgeMs'],
    'ui devices': ['url'],
    'backup list': ['everyMs', 'drillEveryMs'],
    'https status': ['fingerprint'],
  };
  const found = {};
  for (const [command, fields] of Object.entries(commands)) {
    const values = new Set();
    JSON.parse(await laptop(`robonet ${command} --json 2>/dev/null || true`), (key, value) => {
      if (fields.includes(key)) values.add(JSON.stringify(value));
      return value;
    });
    expect.soft(values.size, command).toBeGreaterThan(0);
    found[command] = values;
  }
  return found;
}

const lan = useLan(() => [...siteHosts(), blankNode('a')]);

test(
  'a mesh uses every feature that has state',
  async () => {
    await provision(lan.host('laptop'), 'home', [lan.host('a')]);
    await startS3(lan.host('nas'), [lan.host('laptop')]);
    const registry = await startRegistry(lan.host('nas'));
    await registry.push(await tinyImage({ name: 'localhost/feeds:1', text: 'feeds' }), 'feeds:1');
    await laptop('mkdir feeds; cat >feeds/compose.yaml', FEEDS);
    await laptop(`printf '%s\\n' REGISTRY=${registry.address} DB_PASSWORD=hunter11 >feeds/.env
robonet config set images.insecure ${registry.address}; robonet app up feeds --yes
robonet app exec feeds db -- sh -c 'echo Before the fire >/data/index.html'`);
    await nas(`systemd-run sh -c 'busybox httpd -f -vv -p 81 2>/root/calls'`);
    await sh(lan.host('a'), 'mkdir -p /srv/media; echo film >/srv/media/film; chown -R 1234 /srv/media');
    await laptop('robonet image push -', await tinyImage({ name: 'localhost/tiny:1', text: 'tiny' }));
    await laptop(
      'mkdir -p notes/site; echo page >notes/site/page; cat >notes/compose.yaml',
      notes(lan.host('nas').address),
    );
    await laptop(`robonet app up notes --yes
robonet app exec notes web -- sh -c 'echo remembered >/data/index.html'
robonet kv put colour green; echo text | robonet store put - note.txt; robonet name add printer --port 631 --on a
printf 'name: tidy\\nsteps:\\n  one:\\n    run: echo hello\\n' >tidy.yaml; robonet workflow apply tidy.yaml
echo 'repeat: 2h' >alerts.yaml; robonet alerts apply alerts.yaml
robonet do --yes 'every night tell me if any node is hot'
robonet operator add kim "$(HOME=/tmp/kim robonet operator key 2>/dev/null)" --role user
robonet plugin new greeter; robonet plugin install ./greeter --sign --on a --yes
robonet store s3-key add frame --bucket photos; robonet volume retention notes --daily 9 --yes
robonet auto-update app feeds --cron '0 4 29 2 *' --min-age 3d --yes
robonet https local; robonet ui enable`);
    expect(await laptop('robonet status --verbose')).toContain('feeds has data and no backup');
  },
  TIMEOUT_MS,
);

test(
  'an SFTP server that is unknown, off or full gets its own error, and one that refuses deletes works',
  async () => {
    const { address } = lan.host('nas');
    expect(await laptop(`! robonet backup run ${sftp('home')}`)).toContain('host key');
    await nas(`chown admin /srv/small
sed -i 's/^Subsystem.*/Subsystem sftp internal-sftp -P remove,rmdir,rename,posix-rename/' /etc/ssh/sshd_config; systemctl restart ssh`);
    await laptop(`ssh-keyscan ${address} >>.ssh/known_hosts 2>/dev/null`);
    expect(await laptop(`! robonet backup run ${sftp('/srv/small/home')}`)).toContain('is full');
    await laptop(`robonet backup run ${sftp('/srv/small/home')} --off`);
    const first = await laptop(`robonet backup run ${sftp('home')} --keep 1 --include none`);
    expect(first).toContain('not in the backup: /srv/media of notes');
    expect(first).toContain('not in the backup: pulled images');
    await nas('systemctl stop ssh');
    expect(await laptop(`! robonet backup list ${sftp('home')}`)).toContain('cannot be reached');
    await nas('systemctl start ssh');
    expect(await laptop(`robonet kv put size large; robonet backup run ${sftp('home')}`)).toContain('refuses deletes');
  },
  TIMEOUT_MS,
);

test(
  'a scheduled drill starts each app without a network, notices data that does not start, and leaves nothing',
  async () => {
    await laptop('robonet backup run s3://bucket/home --credentials s3.env --every 1d --drill-every 30d');
    const status = await eventually(
      lan.host('laptop'),
      `robonet status --verbose >status || true; grep -E 'notes: .* a drill .* ago' status; cat status`,
    );
    for (const app of ['feeds', 'notes'])
      expect(status).toMatch(new RegExp(`${app}: backed up .* ago, restored in a drill`));
    await laptop(`robonet app exec notes web -- touch /data/broken; robonet backup run ${sftp('home')}`);
    expect(await laptop(`! robonet backup drill ${sftp('home')} --app notes`)).toContain('notes: FAILED');
    expect(await nas('grep -c url: calls')).toBe('1');
    expect(
      await sh(
        lan.host('a'),
        'podman ps -a; podman network ls; nft list tables; ls /var/lib/robonet/features/services',
      ),
    ).not.toContain('drill');
  },
  TIMEOUT_MS,
);

test(
  'after the loss of the node and the laptop, the address and the key bring everything back',
  async () => {
    const before = await listings();
    await destroy(lan.host('laptop'), lan.host('nas'), [lan.host('a')]);
    const node = await lan.lab.addHost(blankNode('new'));
    await provision(lan.host('laptop'), 'second', [node]);
    await laptop('robonet backup restore --from s3://bucket/home --key-file recovery.key --yes');
    expect(await page('feeds')).toBe('Before the fire');
    expect(await laptop('robonet app exec notes web -- cat /data/index.html /media/film /www/page')).toBe(
      'remembered\nfilm\npage',
    );
    expect(await sh(node, 'stat -c %u /srv/media /srv/media/film')).toBe('1234\n1234');
    expect(await laptop('robonet app export feeds feeds; cat feeds/.env')).toContain('DB_PASSWORD=hunter11');
    expect(await listings()).toEqual(before);
    expect(await laptop('robonet backup run s3://bucket/home')).toContain('apps and services: feeds, notes');
    expect(await laptop('robonet status || true')).not.toContain('the restore from');
  },
  TIMEOUT_MS,
);

test(
  'one app returns under another name, beside the original',
  async () => {
    const restore = 'robonet backup restore --from s3://bucket/home --key-file recovery.key --yes feeds';
    expect(await laptop(restore)).toContain('its earlier contents are in snapshot');
    await laptop('robonet backup get feeds/database/index.html got.html; robonet backup get /srv/media');
    expect(await laptop('cat got.html media/film')).toBe('Before the fire\nfilm');
    expect(await laptop('robonet backup restore feeds --yes')).not.toContain('from this computer');
    expect(await laptop(`${restore} --as copy`)).not.toContain('from this computer');
    await sh(lan.host('new'), 'rm /srv/media/film');
    await laptop('robonet backup restore notes --yes');
    expect(await laptop('robonet app exec notes web -- cat /media/film')).toBe('film');
    expect(await page('copy')).toBe('Before the fire');
  },
  TIMEOUT_MS,
);

test(
  "a drill requests the health path, and starts the copy with the backup's secret",
  async () => {
    await laptop(`robonet app down copy --yes; robonet app down feeds --yes; echo first | robonet secret set word
robonet service run films --image localhost/tiny:1 --port 8090 --health /film --start-period 40s --secret WORD=word \\
  --write /srv/media --yes -- sh -c '[ $WORD = first ] && exec httpd -f -p 8090 -h /srv/media'
robonet backup run disk; echo second | robonet secret set word`);
    // The copy has an empty folder there.
    expect(await laptop('! robonet backup drill disk --app films')).toContain('GET /film returned 404');
    await laptop('robonet service stop films --yes');
  },
  TIMEOUT_MS,
);
