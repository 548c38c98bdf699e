/** Builds a project with Docker Compose or with roboNet, and describes the images. */
import type { Host } from '../lab/host/host.ts';
import { tinyImage } from '../stage/container-image.ts';
import { found } from '../stage/mesh.ts';

/** Prints the files of the image whose ID is in `$id`. Every engine mounts over the folders that it omits. */
const LIST_FILES = `cd "$(podman image mount "$id")"
find . -mindepth 1 \\( -path ./dev -o -path ./proc -o -path ./sys \\) -prune \\
  -o -type f -printf '%p %m %U:%G %s bytes\\n' -o -printf '%p %y %m %U:%G %l\\n'
find . -type f -size -200 -exec grep -aH '' {} + | cat -v
cd /; podman image umount "$id" >/dev/null`;
/** Podman's own description lacks some settings. */
const PRINT_CONFIGURATION = `hex=$(podman image inspect --format '{{.Id}}' "$id")
cat "/var/lib/containers/storage/overlay-images/$hex/=$(printf sha256:$hex | base64 -w0)"; echo`;
const SETTINGS = 'Env Cmd Entrypoint User WorkingDir ExposedPorts Volumes StopSignal Labels Healthcheck Shell'.split(
  ' ',
);

export interface Description {
  readonly files: readonly string[];
  readonly settings: Readonly<Record<string, unknown>>;
}

export class Engine {
  readonly #host: Host;
  readonly #isDocker: boolean;

  constructor(host: Host) {
    this.#host = host;
    this.#isDocker = host.name === 'docker';
  }

  sh(script: string, stdin: string | Buffer = ''): Promise<string> {
    return this.#host.check(['sh', '-ec', script], { stdin, timeoutMs: 600_000 });
  }

  async setUp(): Promise<void> {
    // Docker would otherwise forward unknown names to public servers.
    await this.sh(`echo nameserver ${this.#host.address} >/etc/resolv.conf`);
    await this.sh(
      `mkdir /srv/www; echo served >/srv/www/file.txt; systemd-run busybox httpd -f -p 127.0.0.1:8099 -h /srv/www`,
    );
    if (!this.#isDocker) await found(this.#host);
    const image = await tinyImage({ name: 'localhost/tiny:1', text: 'hello', applets: ['sort', 'pwd', 'rmdir'] });
    await this.sh(this.#isDocker ? 'systemctl start docker; docker load' : 'robonet image push -', image);
  }

  /** Builds the project in /srv/NAME, and returns what that printed. */
  build(name: string): Promise<string> {
    return this.sh(
      `cd /srv/${name}; ${this.#isDocker ? 'docker compose --progress=plain build' : 'robonet app up --yes'} 2>&1`,
    );
  }

  async describe(project: string, service: string): Promise<Description> {
    const idOf = this.#isDocker
      ? `docker save ${project}-${service} | podman load --quiet >/dev/null; id=$(docker inspect --format '{{.Id}}' ${project}-${service})`
      : `id=$(podman container inspect --format '{{.Image}}' robonet-${project}.${service})`;
    const [first = '', ...files] = (await this.sh(`${idOf}\n${PRINT_CONFIGURATION}\n${LIST_FILES}`)).split('\n');
    const { config } = JSON.parse(first) as { config: Record<string, Record<string, unknown> | undefined> };
    const ownLabels = Object.entries(config['Labels'] ?? {}).filter(([name]) => !name.startsWith('com.docker.compose'));
    const settings = { ...config, Labels: Object.fromEntries(ownLabels) } as Record<string, unknown>;
    return { files, settings: Object.fromEntries(SETTINGS.map((name) => [name, settings[name] || null])) };
  }
}
