/** The runtime around a JavaScript plugin: its modules, its API, and its side of the protocol with the agent. */

/**
 * The functions that the host process offers to the runtime around a plugin. Only text and compiled modules pass
 * through them.
 */
export interface Bridge {
  send(message: string): void;
  /** Runs an operation of the host, such as reading a file. `input` and the result are JSON text. */
  invoke(operation: string, input: string): string;
  compile(file: string): ((exports: unknown, require: unknown, module: unknown) => void) | undefined;
  /** Returns a built-in module of Node.js. Defined only for tier-1 plugins. */
  readonly builtIn?: (name: string) => unknown;
}

type Fields = Record<string, unknown>;
type Handlers = Record<string, ((context: Fields) => unknown) | undefined> | undefined;
type Plugin = { skills?: Handlers; queries?: Handlers; stop?: () => unknown };
type Setup = { main: string; node: string; permissions: unknown; skills: string[]; queries: string[] };
type Message =
  | ({ type: 'load' } & Setup)
  | { type: 'call'; id: number; kind: 'queries' | 'skills'; name: string; args: string[] }
  | { type: 'reply'; id: number; value?: unknown; error?: string }
  | { type: 'timer'; id: number }
  | { type: 'ping' | 'stop' };

/**
 * Sets up the runtime around a plugin, and returns the function that receives the agent's messages. QuickJS evaluates
 * the text of this function, so it must not refer to anything outside itself.
 */
export function guest(bridge: Bridge): (message: string) => void {
  const globals = globalThis as Fields;
  const { parse, stringify } = JSON;
  const send = (message: Fields): void => bridge.send(stringify(message));
  const pending = new Map<number, (reply: { value?: unknown; error?: string }) => void>();
  const timers = new Map<number, () => void>();
  const modules = new Map<string, { exports: unknown }>();
  let lastId = 0;
  let plugin: Plugin = {};
  let api: Fields = {};

  const unwrap = ({ value, error }: { value?: unknown; error?: string }): unknown => {
    if (error !== undefined) throw new Error(error);
    return value;
  };
  const invoke = (operation: string, input: Fields): unknown =>
    unwrap(parse(bridge.invoke(operation, stringify(input))) as Fields);
  const request = (method: string, input: Fields = {}): Promise<unknown> =>
    new Promise<Fields>((resolve) => {
      lastId += 1;
      pending.set(lastId, resolve);
      send({ type: 'request', id: lastId, method, input });
    }).then(unwrap);
  const describe = (error: unknown): string => {
    if (!(error instanceof Error)) return String(error);
    const place = /\/plugin\/([\w.-]+:\d+)/.exec(error.stack ?? '')?.[1];
    return place === undefined ? error.message : `${error.message} (${place})`;
  };

  const fetch = async (url: unknown, options: Fields = {}): Promise<Fields> => {
    const { method, headers, body } = options;
    const reply = (await request('fetch', { url: String(url), method, headers, body })) as {
      status: number;
      headers: Record<string, string>;
      body: string;
    };
    return {
      status: reply.status,
      ok: reply.status >= 200 && reply.status < 300,
      headers: { get: (name: string) => reply.headers[name.toLowerCase()] ?? null },
      text: () => Promise.resolve(reply.body),
      json: () => Promise.resolve(reply.body).then(parse),
    };
  };
  const log = (...values: unknown[]): void =>
    send({
      type: 'log',
      text: values
        .map((value) => (typeof value === 'object' && !(value instanceof Error) ? stringify(value) : describe(value)))
        .join(' '),
    });
  Object.assign(globals, { fetch, console: { log, info: log, debug: log, warn: log, error: log } });

  /**
   * Returns a stub for a Node.js module that the plugin may not use. Calling the stub reports the attempt to the agent
   * and throws.
   */
  const forbidden = (name: string): unknown =>
    new Proxy(function () {}, {
      get: (_, member) =>
        member === '__esModule' || member === 'then'
          ? member !== 'then'
          : forbidden(member === 'default' ? name : `${name}.${String(member)}`),
      apply: (_, __, [first]: unknown[]) => deny(`call ${name}(${stringify(first) ?? ''})`),
      construct: () => deny(`create a ${name}`),
    });
  const deny = (attempt: string): never => {
    send({ type: 'denied', attempt });
    throw new Error(`not permitted to ${attempt}`);
  };
  const schedule = (callback: () => void, ms: unknown, id: number, repeats: boolean): number => {
    timers.set(id, () => {
      if (repeats) schedule(callback, ms, id, true);
      else timers.delete(id);
      callback();
    });
    invoke('timer', { id, ms: Number(ms) || 0 });
    return id;
  };
  if (bridge.builtIn === undefined)
    Object.assign(globals, {
      process: {
        env: new Proxy(
          {},
          { get: (_, name) => send({ type: 'denied', attempt: `read the environment variable ${String(name)}` }) },
        ),
      },
      setTimeout: (callback: () => void, ms: unknown) => {
        lastId += 1;
        return schedule(callback, ms, lastId, false);
      },
      setInterval: (callback: () => void, ms: unknown) => {
        lastId += 1;
        return schedule(callback, ms, lastId, true);
      },
      clearTimeout: (id: number) => void timers.delete(id),
      clearInterval: (id: number) => void timers.delete(id),
    });

  const load = (specifier: string): unknown => {
    const file = invoke('resolve', { specifier }) as string;
    if (file.startsWith('node:')) return bridge.builtIn?.(file) ?? forbidden(file.slice('node:'.length));
    let loaded = modules.get(file);
    if (loaded === undefined) {
      loaded = { exports: {} };
      modules.set(file, loaded);
      bridge.compile(file)?.(loaded.exports, load, loaded);
    }
    return loaded.exports;
  };

  const start = ({ main, node, permissions, skills, queries }: Setup): void => {
    const exported = load(`./${main}`) as { default?: Plugin } & Plugin;
    plugin = exported.default ?? exported;
    for (const [kind, names] of [['skills', skills] as const, ['queries', queries] as const])
      for (const name of names)
        if (typeof plugin[kind]?.[name] !== 'function')
          throw new Error(`${main} does not export the function ${kind}['${name}']`);
    api = {
      node,
      permissions,
      fetch,
      readFile: (path: string) => invoke('read', { path }),
      listFiles: (path: string) => invoke('list', { path }),
      nodes: () => request('nodes'),
      run: (skill: string, args: string[] = []) => request('run', { skill, args }),
      state: {
        get: () => request('state.get'),
        set: (value: unknown) => request('state.set', { json: stringify(value ?? null) }),
      },
      kv: {
        get: (key: string) => request('kv.get', { key }),
        set: (key: string, value: unknown) => request('kv.set', { key, json: stringify(value ?? null) }),
        delete: (key: string) => request('kv.delete', { key }),
      },
    };
  };

  const answer = async (id: number, work: () => unknown): Promise<void> => {
    try {
      send({ type: 'result', id, value: await work() });
    } catch (error) {
      send({ type: 'result', id, error: describe(error) });
    }
  };

  return (text) => {
    const message = parse(text) as Message;
    if (message.type === 'load') void answer(0, () => start(message));
    else if (message.type === 'call') {
      const { id, kind, name, args } = message;
      void answer(id, () => plugin[kind]?.[name]?.({ ...api, args, input: () => request('input', { call: id }) }));
    } else if (message.type === 'reply') {
      pending.get(message.id)?.(message);
      pending.delete(message.id);
    } else if (message.type === 'timer') timers.get(message.id)?.();
    else if (message.type === 'stop') void answer(0, () => plugin.stop?.());
    else send({ type: 'pong' });
  };
}
