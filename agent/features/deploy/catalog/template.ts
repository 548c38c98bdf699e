/** Turns a catalogue's app into a Compose file for the mesh, and finds its variables on the way. Pure. */
import { stringify } from 'yaml';
import { Fault } from '#core/errors/fault.ts';
import { type Entry, type Service, slugOf } from './casaos.ts';
import type { Rendered, Variable } from './contract.ts';
import { errors } from './errors.ts';

const PASSWORD_NAME = /(?:PASS|PASSWORD|PASSWD|PWD|SECRET|TOKEN|_KEYS?|APIKEY)$/i;
const NO_PASSWORD = /^(?:true|false|yes|no|user_provided)$/i;
/** What precedes a password in a URL or on a command line. */
const BEFORE_PASSWORD = /(:\/\/[\w.-]*:(?=[^@\s]+@)|--requirepass |--password[= ]| -a | -p)(\S+?)(?=@[\w-]|\s|$)/g;
const PASSWORD_FLAGS: readonly unknown[] = ['--requirepass', '--password', '-a'];
const REFERENCE = /\$\$|\$([a-z_]\w*)|\$\{(\w+)(?::?-([^}]*))?\}/gi;
/** TZ replaces them, and needs no grant. */
const CLOCK_FILES = ['/etc/localtime', '/etc/timezone'];
/** Video hardware that an app can do without. Catalogues list it for many boards, and no node has all of it. */
const ACCELERATOR = /^\/(?:dev\/(?:dri|dvb|vchiq|vcsm|video1\d)|opt\/vc\/lib)\b/;
const DATA_PATH = /^\/(?:DATA|ROMS|media|var\/games|var\/lib\/docker\/volumes)(?:\/|$)/;
/** The mesh's proxy serves every name on ports 80 and 443. */
const MOVED_PORTS = new Map([
  ['80', '8080'],
  ['443', '8443'],
]);

export interface Choices {
  readonly name: string;
  readonly timeZone: string;
  readonly values: Readonly<Record<string, string>>;
  /** The nodes that it must be kept to. Empty for any. */
  readonly on: readonly string[];
}

type Mount = NonNullable<Service['volumes']>[number];
type Port = NonNullable<Service['ports']>[number];

const escaped = (value: string): string => value.replaceAll('$', () => '$$');

export class Template {
  readonly #entry: Entry;
  readonly #choices: Choices;
  /** Places that share a key get one value, as a database's password and its client's must. */
  readonly #variables = new Map<string, Variable>();
  /** Volume names, by the path that they replace. */
  readonly #volumes = new Map<string, string>();
  readonly #privateValues = new Map<string, string>();
  readonly #services: Readonly<Record<string, unknown>>;

  constructor(entry: Entry, choices: Choices) {
    this.#entry = entry;
    this.#choices = choices;
    // A URL may use a password before the service that sets it.
    for (const service of Object.values(entry.services)) this.#declarePasswords(service);
    this.#services = Object.fromEntries(
      Object.entries(entry.services).map(([name, each]) => [name, this.#service(each)]),
    );
  }

  get variables(): Variable[] {
    return [...this.#variables.values()];
  }

  render(): Rendered {
    const { name, values, on } = this.#choices;
    const { web, sections, id } = this.#entry;
    const names = this.variables.map((variable) => variable.name);
    const unknown = Object.keys(values).find((each) => !names.includes(each));
    if (unknown !== undefined)
      throw new Fault(errors['RN-CATALOG-002'], `${id} has no variable ${unknown}`, {
        next: `It has ${names.join(', ') || 'none'}.`,
      });
    const webPort = this.#variables.get(`port ${web.port}`);
    const port = Number(webPort === undefined ? web.port : this.#valueOf(webPort));
    const usesHostNetwork = Object.values(this.#entry.services).some((each) => each['network_mode'] === 'host');
    const hasWebPort = port > 0 && (webPort !== undefined || usesHostNetwork);
    const settings = {
      ...(on.length > 0 && { on }),
      ...(hasWebPort && { publish: { http: web.scheme === 'http' && port } }),
    };
    const volumes = {
      ...this.#entry.volumes,
      ...Object.fromEntries([...this.#volumes.values()].map((each) => [each, {}])),
    };
    const model = {
      name,
      services: this.#services,
      volumes: unlessEmpty(volumes),
      ...sections,
      'x-robonet': unlessEmpty(settings),
    };
    const warnings = this.variables
      .filter((each) => each.kind === 'password' && each.default !== '' && this.#valueOf(each) === each.default)
      .map((each) => `${each.name} keeps the catalogue's default password, which anyone can look up.`);
    if (/password/i.test(this.#entry.notes))
      warnings.push("The app's notes mention a password. Change it after the first login.");
    if (hasWebPort && (web.scheme !== 'http' || web.path.length > 1))
      warnings.push(`Its web interface will be at ${web.scheme}://${name}.local:${port}${web.path}`);
    return {
      compose: stringify(model, { lineWidth: 0, aliasDuplicateObjects: false, compat: 'yaml-1.1' }),
      env: [...this.#privateValues].map(([key, value]) => `${key}="${value.replace(/["\\$]/g, '\\$&')}"\n`).join(''),
      warnings,
    };
  }

  #declare(key: string, variable: Variable): Variable {
    const taken = this.variables.map(({ name }) => name);
    const declared = this.#variables.get(key) ?? { ...variable, name: unique(variable.name, '_', taken) };
    this.#variables.set(key, declared);
    return declared;
  }

  #valueOf({ name, default: preset }: Variable): string {
    const { values } = this.#choices;
    return Object.hasOwn(values, name) ? (values[name] ?? preset) : preset;
  }

  /** Fills in the variables that CasaOS provides. Others take their default. */
  #resolve(text: string): string {
    const { name, timeZone } = this.#choices;
    const provided = new Map(Object.entries({ AppID: name, TZ: timeZone, PUID: '1000', PGID: '1000' }));
    return text.replace(REFERENCE, (match, bare?: string, braced?: string, preset?: string) =>
      match === '$$' ? '$' : (provided.get(bare ?? braced ?? '') ?? preset ?? ''),
    );
  }

  #declarePasswords(service: Service): void {
    for (const name of Object.keys(service.environment ?? {}))
      if (PASSWORD_NAME.test(name)) this.#settingOf(service, name);
  }

  #settingOf(service: Service, name: string): Variable {
    const preset = this.#resolve(service.environment?.[name] ?? '').replace(/^""$/, '');
    const description = service['x-casaos']?.envs.find(({ container }) => container === name)?.description ?? '';
    const kind = PASSWORD_NAME.test(name) && !NO_PASSWORD.test(preset) ? 'password' : 'text';
    const key = kind === 'password' && preset !== '' ? `password ${preset}` : `setting ${name} ${preset}`;
    return this.#declare(key, { name: name.replace(/\W/g, '_'), kind, default: preset, description });
  }

  /** A chosen password goes to .env, because every member can read the Compose file. */
  #reference(password: Variable, isInUrl = false): string {
    const value = this.#valueOf(password);
    if (value === password.default) return escaped(value);
    const encoded = isInUrl ? encodeURIComponent(value) : value;
    const name = encoded === value ? password.name : `${password.name}_IN_URL`;
    this.#privateValues.set(name, encoded);
    return `\${${name}}`;
  }

  #withPasswords(text: string): string {
    return escaped(text).replace(BEFORE_PASSWORD, (match, before: string, found: string) => {
      const password = this.#variables.get(`password ${found}`);
      return password === undefined ? match : before + this.#reference(password, before.startsWith(':'));
    });
  }

  /** `previous` is the item before it in a list. */
  #fill(value: unknown, previous?: unknown): unknown {
    if (typeof value === 'string') {
      const password = PASSWORD_FLAGS.includes(previous) ? this.#variables.get(`password ${value}`) : undefined;
      return password === undefined ? this.#withPasswords(this.#resolve(value)) : this.#reference(password);
    }
    if (Array.isArray(value)) return value.map((item, index) => this.#fill(item, value[index - 1]));
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.#fill(item)]));
  }

  #service(service: Service): object {
    const {
      environment,
      volumes,
      ports,
      network_mode: network,
      labels: _labels,
      'x-casaos': _about,
      ...rest
    } = service;
    const settings = Object.keys(environment ?? {}).map((name) => {
      const variable = this.#settingOf(service, name);
      return [
        name,
        variable.kind === 'password' ? this.#reference(variable) : this.#withPasswords(this.#valueOf(variable)),
      ] as const;
    });
    const mounts = (volumes ?? []).filter((mount) => !CLOCK_FILES.includes(sourceOf(mount)));
    const lostClock = mounts.length < (volumes ?? []).length;
    return {
      ...(this.#fill(rest) as object),
      network_mode: network === 'bridge' || network === 'default' ? undefined : network,
      environment: unlessEmpty({ ...(lostClock && { TZ: this.#choices.timeZone }), ...Object.fromEntries(settings) }),
      ports: network === 'host' ? undefined : unlessEmpty((ports ?? []).map((port) => this.#port(service, port))),
      devices: unlessEmpty(this.#devices(service)),
      volumes: unlessEmpty(
        mounts.filter((mount) => !ACCELERATOR.test(sourceOf(mount))).map((mount) => this.#mount(mount)),
      ),
    };
  }

  #devices({ devices }: Service): readonly Mount[] {
    const pathOf = (device: Mount): string => sourceOf(typeof device === 'string' ? `${device}:` : device);
    const optional = (devices ?? []).map(pathOf).filter((path) => ACCELERATOR.test(path));
    const needed = (devices ?? []).filter((device) => !optional.includes(pathOf(device)));
    if (optional.length === 0) return needed;
    const description = `Hardware that it may use, with an admin's approval. Choose from ${optional.join(', ')}.`;
    const variable = this.#declare('devices', { name: 'DEVICES', kind: 'text', default: '', description });
    return [
      ...needed,
      ...this.#valueOf(variable)
        .split(/[\s,]+/)
        .filter(Boolean)
        .map(escaped),
    ];
  }

  #port(service: Service, port: Port): Port {
    const isShort = typeof port === 'string';
    const typed = this.#resolve(
      isShort ? port : `${port.published ?? ''}:${port.target}${port['protocol'] === 'udp' ? '/udp' : ''}`,
    );
    const [, given, target, protocol = ''] = /^(\d*):(\d+)(\/\w+)?$/.exec(typed) ?? [];
    if (target === undefined || (!isShort && 'host_ip' in port)) return port;
    const published = given || target;
    const variable = this.#declare(`port ${published}`, {
      name: `PORT_${published}`,
      kind: 'port',
      default: MOVED_PORTS.get(published) ?? published,
      description: service['x-casaos']?.ports.find(({ container }) => container === target)?.description ?? '',
    });
    const chosen = Number(this.#valueOf(variable));
    if (!Number.isInteger(chosen) || chosen < 1 || chosen > 65_535) throw invalid(variable, 'a port from 1 to 65535');
    return `${chosen}:${target}${protocol}`;
  }

  #mount(mount: Mount): unknown {
    const path = this.#resolve(sourceOf(mount)).replace(/\/+$/, '');
    if (!DATA_PATH.test(path)) return this.#fill(mount);
    const rest =
      typeof mount === 'string'
        ? mount.slice(mount.indexOf(':') + 1)
        : mount.target + (mount['read_only'] === true ? ':ro' : '');
    const [isAppData, inner = ''] = /^\/DATA\/AppData\/[^/]+(.*)/.exec(path) ?? [];
    const label = slugOf(isAppData === undefined ? path.replace(/^\/DATA/, '') || 'files' : inner) || 'data';
    const folder = isAppData === undefined ? this.#sharedFolder(path, label) : '';
    if (folder !== '') return escaped(`${folder}:${this.#resolve(rest)}`);
    // Compose reads one letter before a colon as a Windows drive.
    const wanted = label.length === 1 ? `${label}-data` : label;
    const volume =
      this.#volumes.get(path) ?? unique(wanted, '-', [...Object.keys(this.#entry.volumes), ...this.#volumes.values()]);
    this.#volumes.set(path, volume);
    return escaped(`${volume}:${this.#resolve(rest)}`);
  }

  #sharedFolder(path: string, label: string): string {
    const variable = this.#declare(`folder ${path}`, {
      name: `${label.toUpperCase().replaceAll('-', '_')}_FOLDER`,
      kind: 'folder',
      default: '',
      description:
        "A folder on a node, such as /mnt/usb, which needs an admin's approval. Leave it empty for a new volume.",
    });
    const folder = this.#valueOf(variable).trim();
    if (folder !== '' && !/^\/[^:]*$/.test(folder)) throw invalid(variable, 'an absolute path without a colon');
    return folder;
  }
}

function sourceOf(mount: Mount): string {
  return (typeof mount === 'string' ? /^([^:]*):/.exec(mount)?.[1] : mount.source) ?? '';
}

function unique(name: string, separator: string, taken: readonly string[]): string {
  let candidate = name;
  for (let number = 2; taken.includes(candidate); number += 1) candidate = `${name}${separator}${number}`;
  return candidate;
}

function unlessEmpty<Value extends object>(value: Value): Value | undefined {
  return Object.keys(value).length === 0 ? undefined : value;
}

function invalid({ name }: Variable, expected: string): Fault {
  return new Fault(errors['RN-CATALOG-002'], `${name} must be ${expected}`, { next: 'Correct the value.' });
}
