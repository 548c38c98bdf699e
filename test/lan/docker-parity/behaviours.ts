/** One Compose project, and what its containers can observe. */
export const PROJECT = 'shop';
export const IMAGE = 'localhost/tiny:1';
export const APPLETS = 'awk chroot cut df hostname ip mknod mount ping readlink sed sort tail timeout tr xargs'.split(
  ' ',
);

/** Compose reads `$$` as `$`. */
const shell = (script: string): readonly string[] => ['sh', '-c', script.replaceAll('$', '$$$$')];
const idle = 'while :; do sleep 1 & wait; done';
const log = ['log:/log'];

export function composeFile(mode: string, host: string): string {
  const services = {
    plain: { ports: ['8080:8080', '127.0.0.1:8081:8080'], volumes: [...log, 'seeded:/data'], restart: 'always' },
    user: {
      user: '1234:1235',
      group_add: ['77'],
      working_dir: '/new/folder',
      command: ['httpd', '-f', '-p', '80', '-h', '/www'],
      environment: { MODE: mode, EMPTY: '', QUOTED: `"a" 'b' #c `, LINES: 'one\ntwo', DOLLAR: '$$x', 'a.b': 'ü' },
      links: ['plain:linked'],
    },
    tuned: {
      hostname: 'box',
      domainname: 'home.test',
      container_name: 'custom',
      networks: { default: { aliases: ['other', 'api.example.test'] } },
      extra_hosts: ['nas:10.77.0.99', 'nas:10.77.0.98', 'host.docker.internal:host-gateway'],
      dns: ['127.0.0.99'],
      dns_search: ['home.test'],
      cap_drop: ['NET_RAW', 'CHOWN'],
      cap_add: ['SYS_NICE'],
      sysctls: { 'net.core.somaxconn': 777, 'net.ipv4.ip_unprivileged_port_start': 500 },
      ulimits: { nofile: { soft: 1000, hard: 2000 }, nproc: 5000 },
      shm_size: '32m',
      init: true,
      tty: true,
      stdin_open: true,
      tmpfs: ['/data', '/sized:size=1m,mode=700', '/programs:exec'],
      volumes: ['seeded:/readonly:ro', { type: 'volume', source: 'empty', target: '/www', volume: { nocopy: true } }],
      configs: [{ source: 'note', target: '/etc/note' }],
    },
    locked: {
      read_only: true,
      volumes: ['seeded:/run/data'],
      network_mode: 'none',
      user: '1000',
      cap_drop: ['ALL'],
      cap_add: ['NET_BIND_SERVICE'],
      security_opt: ['no-new-privileges:true'],
      entrypoint: ['sleep'],
      command: ['9999'],
    },
    many: { scale: 2 },
    sidecar: { network_mode: 'service:plain', command: ['sleep', '9999'] },
    host: { network_mode: 'host', command: ['sleep', '9999'] },
    setup: {
      volumes: log,
      restart: 'on-failure',
      command: shell('sleep 1; echo setup >>/log/order'),
    },
    db: {
      volumes: log,
      restart: 'always',
      depends_on: { setup: { condition: 'service_completed_successfully' } },
      stop_signal: 'SIGUSR1',
      environment: { MARK: 'db' },
      command: shell(
        `trap 'echo db >>/log/stops; exit' USR1; trap 'exit 0' USR2; echo run >>/runs; sleep 2; echo db >>/log/order; touch /ready; ${idle}`,
      ),
      healthcheck: {
        test: ['CMD', ...shell('echo "$MARK $PWD $(id -u)" >/checked; date +%s >>/checks; test -e /ready')],
        interval: '5s',
        retries: 20,
      },
    },
    app: {
      volumes: log,
      restart: 'on-failure',
      depends_on: { db: { condition: 'service_healthy' } },
      stop_signal: 'SIGTERM',
      stop_grace_period: '4s',
      command: shell(
        `trap 'sleep 2; echo app >>/log/stops; sleep 7; echo late >>/log/stops' TERM; trap 'exit 1' USR2; echo run >>/runs; echo app >>/log/order; ${idle}`,
      ),
    },
  };
  return JSON.stringify({
    name: PROJECT,
    // The meshes share a LAN.
    'x-robonet': { publish: { name: `${host}-shop` } },
    services: Object.fromEntries(Object.entries(services).map(([name, each]) => [name, { image: IMAGE, ...each }])),
    volumes: { log: {}, seeded: {}, empty: {} },
    configs: { note: { content: 'a note' } },
  });
}

export const OTHER_PROJECT = JSON.stringify({
  'x-robonet': { publish: false },
  services: { neighbour: { image: IMAGE, ports: ['8090:8080'] } },
  networks: { default: { name: `${PROJECT}_default`, external: true } },
});

/** By container and then by behaviour, a command whose output shows it. */
export type Probes = Readonly<Record<string, Readonly<Record<string, string>>>>;

export const can = (command: string): string => `if (${command}) >/dev/null 2>&1; then echo yes; else echo no; fi`;
const status = (field: string): string => `grep '^${field}:' /proc/1/status`;
const limit = (name: string): string => `grep 'Max ${name}' /proc/1/limits`;
const get = (target: string): string => `timeout 9 wget -qO- http://${target}/ 2>/dev/null || echo failed`;
const resolves = (name: string): string => can(`ping -c 1 -W 5 ${name}`);
const variable = (name: string): string => `tr '\\0\\n' '\\n~' </proc/1/environ | grep '^${name}=' | sed 's/$/$/'`;
const flags = (path: string): string => `grep ' ${path} ' /proc/mounts | grep -owE 'ro|rw|nosuid|nodev|noexec'`;
const size = (path: string): string => `df -k ${path} | awk 'NR == 2 { print $2 }'`;
/** roboNet adds balena's two folders for update locks, as its guide says. */
const LIST_TMP = 'ls /tmp | sed -e /^balena$/d -e /^resin$/d';
const ADDRESS = "ip -4 -o address show eth0 | awk '{ print $4 }' | cut -d/ -f1";

export const AFTER_START: Probes = {
  plain: {
    'default host name': "hostname | sed 's/[0-9a-f]/x/g'",
    'hostname file': can('[ "$(cat /etc/hostname)" = "$(hostname)" ]'),
    'own name leads to own address': can(`[ "$(hostname -i)" = "$(${ADDRESS})" ]`),
    'hosts file': `grep -v -e "$(hostname)" /etc/hosts`,
    'published names in the hosts file': can('grep shop.local /etc/hosts'),
    'hosts file is writable': can('echo 127.0.0.9 added >>/etc/hosts'),
    'service name': resolves('db'),
    'service name in capitals': resolves('DB'),
    'default container name': resolves('shop-db-1'),
    container_name: resolves('custom'),
    'addresses of a scaled service': 'nslookup -type=a many. 127.0.0.11 | grep -c ^Name',
    'name of a second replica': resolves('shop-many-2'),
    "another's hostname": resolves('box'),
    alias: resolves('other'),
    'alias with dots': resolves('api.example.test'),
    'name of an exited container': can('timeout 3 ping -c 1 setup | grep PING'),
    'DNS server at 127.0.0.11': can('nslookup -type=a db. 127.0.0.11'),
    'resolv.conf': can('grep "nameserver 127.0.0.11" /etc/resolv.conf'),
    'unpublished port of a sibling': get('user:80'),
    'own published port through the gateway': get("$(ip route | awk '/default/ { print $3 }'):8080"),
    'loopback port through the gateway': get("$(ip route | awk '/default/ { print $3 }'):8081"),
    'address range': `${ADDRESS} | cut -d. -f1`,
    interfaces: 'ls /sys/class/net',
    MTU: 'cat /sys/class/net/eth0/mtu',
    'IPv6 loopback': resolves('::1'),
    'lowest unprivileged port': 'cat /proc/sys/net/ipv4/ip_unprivileged_port_start',
    'groups that may ping': 'cat /proc/sys/net/ipv4/ping_group_range',
    'sysctls are read-only': can('echo 500 >/proc/sys/net/core/somaxconn'),
    'capabilities of root': status('Cap...'),
    seccomp: status('Seccomp'),
    'new privileges': status('NoNewPrivs'),
    mknod: can('mknod /tmp/null c 1 3'),
    chroot: can('chroot / true'),
    mount: can('mount -t tmpfs none /tmp'),
    'limit of open files': limit('open files'),
    'limit of processes': limit('processes'),
    'limit of locked memory': limit('locked memory'),
    'limit of the stack': limit('stack'),
    'limit of real-time priority': limit('realtime priority'),
    'OOM score': 'cat /proc/1/oom_score_adj',
    'default user': status('[UG]id'),
    umask: status('Umask'),
    'default working folder': 'readlink /proc/1/cwd',
    "image's command": "tr '\\0' ' ' </proc/1/cmdline",
    // roboNet adds the variable that names a hold's lock file.
    'default variables':
      "tr '\\0' '\\n' </proc/1/environ | cut -d= -f1 | grep -vx -e TERM -e BALENA_APP_LOCK_PATH | sort",
    'TERM without a terminal': can('grep TERM= /proc/1/environ'),
    'standard input': 'readlink /proc/1/fd/0',
    'standard output': 'readlink /proc/1/fd/1 | cut -d: -f1',
    'blocked signals': status('SigBlk'),
    'marker file': can('test -f /.dockerenv'),
    devices: 'ls /dev | grep -vx core',
    'default shared memory': `${size('/dev/shm')}; ${flags('/dev/shm')}`,
    '/sys': flags('/sys'),
    'mode of the root folder': 'stat -c %a /',
    "new volume has the image's files": 'cat /data/seed; stat -c %u:%g:%a /data /data/seed',
    'new empty volume': 'stat -c %u:%g:%a /log',
    'mount options of a volume': flags('/data'),
    'start order': 'cat /log/order',
  },
  user: {
    'numeric user': status('[UG]id'),
    group_add: status('Groups'),
    'HOME of a numeric user': variable('HOME'),
    'capabilities of a user': status('Cap...'),
    'port 80 as a user': get('127.0.0.1:80'),
    'missing working folder': 'pwd; stat -c %u:%a .',
    'empty variable': variable('EMPTY'),
    'variable with quotes': variable('QUOTED'),
    'variable with lines': variable('LINES'),
    'variable with a dollar': variable('DOLLAR'),
    'variable with a dot': variable('a.b'),
    'a user opens its output by name': can('echo >/proc/1/fd/1'),
    links: get('linked:8080'),
  },
  tuned: {
    hostname: `hostname; ${variable('HOSTNAME')}`,
    extra_hosts: 'grep nas /etc/hosts | sort',
    domainname: 'hostname -f',
    'host-gateway': get('host.docker.internal:8080'),
    'siblings with own DNS servers': get('plain:8080'),
    dns_search: can('grep "^search.*home.test" /etc/resolv.conf'),
    'cap_add and cap_drop': status('Cap...'),
    sysctls: 'cat /proc/sys/net/core/somaxconn /proc/sys/net/ipv4/ip_unprivileged_port_start',
    ulimits: limit('open files'),
    shm_size: size('/dev/shm'),
    init: can('grep init /proc/1/comm'),
    tty: `readlink /proc/1/fd/0; ${variable('TERM')}`,
    'tmpfs starts empty': 'ls /data | wc -l',
    'default tmpfs options': flags('/data'),
    'tmpfs with exec': flags('/programs'),
    'tmpfs size and mode': `${size('/sized')}; stat -c %a /sized`,
    'read-only volume': can('touch /readonly/x'),
    nocopy: 'ls /www | wc -l',
    config: 'cat /etc/note; stat -c " %u:%a" /etc/note',
  },
  locked: {
    read_only: flags('/'),
    '/tmp under read_only': can('touch /tmp/x'),
    '/run under read_only': `${can('touch /run/x')}; ls /run/data | wc -l`,
    'shared memory under read_only': can('touch /dev/shm/x'),
    'no network': 'ls /sys/class/net',
    'group of a user without one': status('Gid'),
    'cap_drop ALL': status('CapBnd'),
    'cap_add for a user': status('CapEff'),
    'no-new-privileges': status('NoNewPrivs'),
    entrypoint: "tr '\\0' ' ' </proc/1/cmdline",
    'ignored signals': status('SigIgn'),
    'process 1 ignores SIGTERM': 'kill 1; sleep 1; echo alive',
  },
  sidecar: {
    'shared loopback': get('127.0.0.1:8080'),
    'names in a shared namespace': get('user:80'),
    'host name in a shared namespace': can(`[ "$(hostname -i)" = "$(${ADDRESS})" ]`),
  },
  host: {
    "host's network": get('127.0.0.1:8081'),
    "host's name": can("hostname | grep -E '^(docker|podman)'"),
    "host's sysctls": 'cat /proc/sys/net/ipv4/ip_unprivileged_port_start',
  },
  db: {
    'environment of a health check': 'cat /checked',
    'own files': `${ADDRESS} >/log/address; hostname >/log/hostname; cat /runs`,
  },
};

export const BESIDE_OTHER_PROJECT: Probes = {
  plain: { 'another project in DNS': can('nslookup -type=a neighbour. 127.0.0.11 | grep ^Name') },
  user: { 'another project by its container name': get('other-neighbour-1:8080') },
  tuned: { 'another project with own DNS servers': get('neighbour:8080') },
  sidecar: { 'another project in a shared namespace': get('neighbour:8080') },
};

/** After `db` has exited with code 0, and `app` with 1. */
export const AFTER_EXIT: Probes = {
  db: {
    'restart: always keeps own files': 'cat /runs',
    'address after an exit': can(`[ "$(${ADDRESS})" = "$(cat /log/address)" ]`),
    'host name after an exit': can('[ "$(hostname)" = "$(cat /log/hostname)" ]'),
  },
  app: {
    'restart: on-failure after a failure': 'cat /runs',
    'restart: on-failure after success': 'grep -c setup /log/order',
  },
  user: { 'temporary files': `${ADDRESS} >/tmp/address; ${LIST_TMP}` },
};

/** After a variable of `user` has changed. */
export const AFTER_UPDATE: Probes = {
  user: { 'changed container is new': `${variable('MODE')}; ${LIST_TMP}` },
  db: {
    'unchanged container keeps running': 'cat /runs',
    'completed container runs again': 'grep -c setup /log/order',
    'health interval': `sleep 12; tail -n 2 /checks | xargs | awk '{ print ($2 - $1 >= 5) }'`,
  },
};

/** After all containers were stopped and started. */
export const AFTER_RESTART: Probes = {
  db: {
    'stop signals, order and grace period': 'cat /log/stops',
    'restart keeps own files': 'cat /runs',
  },
  plain: { 'restart renews the hosts file': can('grep added /etc/hosts') },
};

/** In a one-off container of `plain`. */
export const ONE_OFF: Probes = {
  plain: {
    'one-off container has the volumes': 'cat /data/seed',
    'one-off container reaches the others': get('user:80'),
    'one-off container reaches another project': get('neighbour:8080'),
    'one-off container has its own files': `${LIST_TMP} | wc -l`,
  },
};
