/** Turns a catalogue's app into a Compose file for the mesh, and finds its variables on the way. */
import { stringify } from 'yaml';
import { Fault } from '#core/errors/fault.ts';
import { type Entry, type Service, slugOf } from './casaos.ts';
import type { Rendered, Variable } from './contract.ts';
import { errors } from './errors.ts';
import {
  generatePassword,
  isBuiltIn,
  mayBeLogin,
  NO_PASSWORD,
  OWN_KEY,
  OWN_LOGIN,
  PASSWORD_NAME,
} from './passwords.ts';

const PLACEHOLDER = /^(?:\[[A-Z_ -]+\]|<[\w -]+>)$/;
const HOST_PLACEHOLDER = /(?:[[<](?![\w -]*public)(?:[\w -]*[_ -])?IP[\]>]|(?<=:\/\/)<[\w -]+>)(?::(\d+))?/gi;
/** Matches the names of variables that hold the URL at which browsers reach the app. */
const OWN_URL = /(?:^|(?:APP|BASE|PUBLIC|ROOT|AUTH|SERVER)_)URL$/i;
/**
 * Matches words so long that, if they equal a default password, they are that password wherever they occur. A shorter
 * word may also name a user or a host.
 */
const DISTINCT_WORD = /(?<![\w${/-])[\w-]{14,}/g;
/** Matches a password in a URL or on a command line, and captures the text before it and the password. */
const BEFORE_PASSWORD = /(:\/\/[\w.-]*:(?=[^@\s]+@)|--requirepass |--password[= ]| -a | -p)(\S+?)(?=@[\w-]|\s|$)/g;
const PASSWORD_FLAGS: readonly unknown[] = ['--requirepass', '--password', '-a'];
const REFERENCE = /\$\$|\$([a-z_]\w*)|\$\{(\w+)(?::?-([^}]*)|:?\?[^}]*)?\}/gi;
/** The host's time zone files. Mounts of them are replaced by the variable TZ, which needs no grant. */
const CLOCK_FILES = ['/etc/localtime', '/etc/timezone'];
/**
 * Matches the paths of video hardware that an app can do without. Catalogues list such hardware for many boards, and no
 * node has all of it.
 */
const ACCELERATOR = /^\/(?:dev\/(?:dri|dvb|vchiq|vcsm|video1\d)|opt\/vc\/lib)\b/;
const DATA_PATH = /^\/(?:DATA|ROMS|media|var\/games|var\/lib\/docker\/volumes)(?:\/|$)/;
/** Replacements for published ports that are always taken: the mesh's proxy uses 80 and 443, and SSH uses 22. */
const MOVED_PORTS = new Map([
  ['22', '2222'],
  ['80', '8080'],
  ['443', '8443'],
]);

export interface Choices {
  readonly name: string;
  readonly timeZone: string;
  readonly values: Readonly<Record<string, string>>;
  /** The nodes to which the app is restricted. Empty if it may run on any node. */
  readonly on: readonly string[];
  readonly takenPorts?: readonly number[];
  /**
   * The names of the passwords in the .env of an earlier installation whose data remains. If set, no new passwords are
   * generated.
   */
  readonly earlierPasswords?: readonly string[] | undefined;
}

type Mount = NonNullable<Service['volumes']>[number];
type Port = NonNullable<Service['ports']>[number];

const escaped = (value: string): string => value.replaceAll('$', () => '$$');

export class Template {
  /** The generated passwords, by variable name. Passwords that the user chose are not included. */
  readonly generated: Record<string, string> = {};
  readonly #entry: Entry;
  readonly #choices: Choices;
  /**
   * The app's variables, by an identifying key. All uses with the same key get the same value, as a database's password
   * and its client's must.
   */
  readonly #variables = new Map<string, Variable>();
  /** Volume names, by the path that they replace. */
  readonly #volumes = new Map<string, string>();
  readonly #privateValues = new Map<string, string>();
  readonly #services: Readonly<Record<string, unknown>>;
  readonly #configs: unknown;

  constructor(entry: Entry, choices: Choices) {
    this.#entry = entry;
    this.#choices = choices;
    // A URL may use a password or a port before the service that sets it.
    const services = Object.values(entry.services);
    for (const service of services) this.#declarePasswords(service);
    for (const service of services) {
      const [, preset] = /--requirepass\s+([\w-]+)(?:\s|$)/.exec([service['command']].flat().join(' ')) ?? [];
      if (preset !== undefined)
        this.#declarePassword(preset, { name: 'REDIS_PASSWORD', default: preset, description: '' });
      this.#ports(service);
    }
    this.#configs = this.#fill(entry.sections['configs']);
    this.#services = Object.fromEntries(
      Object.entries(entry.services).map(([name, each]) => [name, this.#service(each)]),
    );
  }

  get variables(): Variable[] {
    return [...this.#variables.values()];
  }

  /** The values of the app's port, folder and hardware device variables, by variable name. */
  get layout(): Record<string, string> {
    const chosen = [...this.#variables].filter(([key]) => /^(?:port|folder|devices)/.test(key));
    return Object.fromEntries(chosen.map(([, each]) => [each.name, this.#valueOf(each)]));
  }

  get #webPort(): number | undefined {
    const { web } = this.#entry;
    const webPort = this.#variables.get(`port ${web.port}`);
    const port = Number(webPort === undefined ? web.port : this.#valueOf(webPort));
    const usesHostNetwork = Object.values(this.#entry.services).some((each) => each['network_mode'] === 'host');
    return port > 0 && (webPort !== undefined || usesHostNetwork) ? port : undefined;
  }

  get model(): object {
    const { name, on } = this.#choices;
    const { web, sections } = this.#entry;
    const port = this.#webPort;
    const settings = {
      ...(on.length > 0 && { on }),
      ...(port !== undefined && { publish: { http: web.scheme === 'http' && port } }),
    };
    const volumes = {
      ...this.#entry.volumes,
      ...Object.fromEntries([...this.#volumes.values()].map((each) => [each, {}])),
    };
    return {
      name,
      services: this.#services,
      volumes: unlessEmpty(volumes),
      ...sections,
      configs: this.#configs,
      'x-robonet': unlessEmpty(settings),
    };
  }

  render(): Rendered {
    const { name, values } = this.#choices;
    const { web, id } = this.#entry;
    const port = this.#webPort;
    const names = this.variables.map((variable) => variable.name);
    const unknown = Object.keys(values).find((each) => !names.includes(each));
    if (unknown !== undefined)
      throw new Fault(errors.catalogAppNotFound, `${id} has no variable ${unknown}`, {
        next: `It has ${names.join(', ') || 'none'}.`,
      });
    const warnings = this.variables
      .filter((each) => each.kind === 'password' || each.name.endsWith('PASSWORD_HASH'))
      .filter((each) => each.default !== '' && this.#valueOf(each) === each.default && !this.#isEarlier(each.name))
      .map((each) => `${each.name} keeps the catalogue's default password, which anyone can look up.`);
    for (const each of this.variables)
      if (PLACEHOLDER.test(this.#valueOf(each)))
        warnings.push(`${each.name} is a placeholder that only you can fill in.`);
    for (const each of this.variables) {
      const isEmpty = each.kind === 'password' && this.#valueOf(each) === '' && !this.#isEarlier(each.name);
      if (isEmpty && mayBeLogin(each.name))
        warnings.push(`${each.name} is empty. If it is the app's login, anyone on your network can use the app.`);
    }
    if (/password/i.test(this.#entry.notes))
      warnings.push("The app's notes mention a password. Change it after the first login.");
    if (port !== undefined && (web.scheme !== 'http' || web.path.length > 1))
      warnings.push(`Its web interface will be at ${web.scheme}://${name}.local:${port}${web.path}`);
    return {
      compose: stringify(this.model, { lineWidth: 0, aliasDuplicateObjects: false, compat: 'yaml-1.1' }),
      env: [...this.#privateValues].map(([key, value]) => `${key}="${value.replace(/["\\$]/g, '\\$&')}"\n`).join(''),
      warnings,
      generated: this.generated,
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
    return Object.hasOwn(values, name) ? (values[name] ?? preset) : (this.generated[name] ?? preset);
  }

  #isEarlier(name: string): boolean {
    return this.#choices.earlierPasswords?.includes(name) === true && !Object.hasOwn(this.#choices.values, name);
  }

  /**
   * Substitutes the variables that CasaOS provides. Any other variable is replaced by its default, or by an empty
   * string.
   */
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

  #declarePassword(identity: string, given: Omit<Variable, 'kind'>): Variable {
    const { values, earlierPasswords } = this.#choices;
    const password = this.#declare(`password ${identity}`, { ...given, kind: 'password' });
    const isOpen = earlierPasswords === undefined && !Object.hasOwn(values, password.name);
    if (isOpen && !isBuiltIn(this.#entry, password)) this.generated[password.name] ??= generatePassword(password);
    return password;
  }

  #settingOf(service: Service, key: string): Variable {
    const typed = service.environment?.[key] ?? '';
    const text = this.#resolve(typed).replace(/^""$/, '');
    const name = key.replace(/\W/g, '_');
    const description = service['x-casaos']?.envs.find(({ container }) => container === key)?.description ?? '';
    const preset = text.replace(/^"(.*)"$/, '$1').replace(PLACEHOLDER, '');
    if (!PASSWORD_NAME.test(key) || NO_PASSWORD.test(preset))
      return this.#declare(`setting ${key} ${text}`, {
        name,
        kind: 'text',
        default: this.#withHost(key, text),
        description,
      });
    const required = key.endsWith('API_KEY') ? undefined : /^\$\{\w+(?=\}|:?\?)/.exec(typed)?.[0];
    const isNeeded = OWN_KEY.test(key) || (required === undefined && OWN_LOGIN.test(key));
    const identity = preset || (isNeeded ? `\${${key}` : required);
    return identity === undefined
      ? this.#declare(`setting ${key} `, { name, kind: 'password', default: '', description })
      : this.#declarePassword(identity, { name, default: preset, description });
  }

  /** Inserts the app's host name and ports where the catalogue has a placeholder for the machine's address. */
  #withHost(key: string, text: string): string {
    const address = (port: string | undefined): string => {
      const moved = this.#variables.get(`port ${port}`);
      return [`${this.#choices.name}.local`, moved === undefined ? port : this.#valueOf(moved)]
        .filter(Boolean)
        .join(':');
    };
    return text
      .replace(HOST_PLACEHOLDER, (_, port?: string) => address(port))
      .replace(/(?<=^http:\/\/)(?:localhost|0\.0\.0\.0):(\d+)/, (match, port: string) =>
        OWN_URL.test(key) && port === this.#entry.web.port ? address(port) : match,
      );
  }

  /**
   * Returns the text that stands for a password in the Compose file. A password other than the default is a reference
   * to .env, because every node can read the Compose file.
   */
  #reference(password: Variable, isInUrl = false): string {
    const urlName = `${password.name}_IN_URL`;
    if (this.#isEarlier(password.name)) return `\${${isInUrl && this.#isEarlier(urlName) ? urlName : password.name}}`;
    const value = this.#valueOf(password);
    if (value === password.default) return escaped(value);
    const encoded = isInUrl ? encodeURIComponent(value) : value;
    const name = encoded === value ? password.name : urlName;
    this.#privateValues.set(name, encoded);
    return `\${${name}}`;
  }

  #withPasswords(text: string): string {
    return escaped(text)
      .replace(
        BEFORE_PASSWORD,
        (_, before: string, found: string) => before + (this.#inPlaceOf(found, before.startsWith(':')) ?? found),
      )
      .replace(DISTINCT_WORD, (word) => this.#inPlaceOf(word) ?? word);
  }

  /** Returns the reference to the password whose default is `preset`, or undefined if no password has that default. */
  #inPlaceOf(preset: string, isInUrl = false): string | undefined {
    const password = this.#variables.get(`password ${preset}`);
    return password && this.#reference(password, isInUrl);
  }

  /**
   * Substitutes variables and passwords in `value`, recursively. `previous` is the preceding list item, which may be a
   * flag such as `--password`.
   */
  #fill(value: unknown, previous?: unknown): unknown {
    if (typeof value === 'string') {
      const password = PASSWORD_FLAGS.includes(previous) ? this.#inPlaceOf(value) : undefined;
      return password ?? this.#withPasswords(this.#resolve(value));
    }
    if (Array.isArray(value)) return value.map((item, index) => this.#fill(item, value[index - 1]));
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.#fill(item)]));
  }

  #service(service: Service): object {
    const {
      environment,
      volumes,
      ports: _ports,
      network_mode: network,
      labels: _labels,
      'x-casaos': _about,
      ...rest
    } = service;
    const settings = Object.keys(environment ?? {}).map((name) => {
      const variable = this.#settingOf(service, name);
      if (variable.kind === 'password') return [name, this.#reference(variable)] as const;
      const value = this.#valueOf(variable);
      // MinIO's clients have this name as their access key.
      const accessKey = name === 'MINIO_ROOT_USER' ? this.#inPlaceOf(value) : undefined;
      return [name, accessKey ?? this.#withPasswords(value)] as const;
    });
    const mounts = (volumes ?? []).filter((mount) => !CLOCK_FILES.includes(sourceOf(mount)));
    const lostClock = mounts.length < (volumes ?? []).length;
    return {
      ...(this.#fill(rest) as object),
      network_mode: network === 'bridge' || network === 'default' ? undefined : network,
      environment: unlessEmpty({ ...(lostClock && { TZ: this.#choices.timeZone }), ...Object.fromEntries(settings) }),
      ports: unlessEmpty(this.#ports(service)),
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

  #ports(service: Service): readonly Port[] {
    return service['network_mode'] === 'host' ? [] : (service.ports ?? []).map((port) => this.#port(service, port));
  }

  /**
   * Returns a free port to publish instead of `published`. A well-known port, such as 53 for DNS, is kept even if
   * taken, because clients expect it.
   */
  #freePort(published: string): string {
    const { takenPorts = [], values } = this.#choices;
    const listed = JSON.stringify(Object.values(this.#entry.services).map(({ ports }) => ports)).match(/\d+/g) ?? [];
    const taken = [...takenPorts, ...Object.values({ ...values, ...this.layout }).map(Number)];
    const wanted = Number(MOVED_PORTS.get(published) ?? published);
    if (wanted < 1_024 || !taken.includes(wanted)) return String(wanted);
    taken.push(...listed.map(Number));
    let port = wanted;
    while (taken.includes(port)) port += 1;
    return String(port);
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
      default: this.#freePort(published),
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
  return new Fault(errors.catalogAppNotFound, `${name} must be ${expected}`, { next: 'Correct the value.' });
}
