/** Probes a model server for its actual models, context sizes, slots and speed. */
import { lookup } from 'node:dns/promises';
import { BlockList, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { ModelReport } from './public/model-report.ts';
import type { StrikerConfig } from './contract.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import type { Ollama } from './ollama.ts';
import { fetchJson, streamChat } from './public/server-client.ts';

const size = z.number().positive().nullish().catch(null);
const modelList = z.object({
  data: z.array(
    z.object({
      id: z.string().max(300),
      owned_by: z.string().nullish(),
      max_model_len: size,
      meta: z.object({ n_ctx: size, n_params: size }).nullish(),
    }),
  ),
});
const llamaProperties = z.object({ total_slots: z.int().min(1) });
const PRIVATE_NETWORKS = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '::/127',
  'fc00::/7',
  'fe80::/10',
];
const SPEED_TEST = { messages: [{ role: 'user', content: 'Count from 1 to 50.' }], max_tokens: 24, temperature: 0 };

export interface ServerFacts {
  readonly isLlamaCpp: boolean;
  readonly isOllama: boolean;
  /** True if the server itself is outside the local network. */
  readonly isRemote: boolean;
  readonly models: readonly Omit<ModelReport, 'tokensPerSecond'>[];
  readonly slots: number;
}

export async function probe(config: StrikerConfig, ollama: Ollama): Promise<ServerFacts> {
  const signal = AbortSignal.timeout(LIMITS.probeMs);
  const { data } = modelList.safeParse(await fetchJson(config, 'models', undefined, signal)).data ?? {};
  if (data === undefined || data.length === 0)
    throw new Fault(errors.modelServerFailed, `${config.url} lists no models`);
  const isLlamaCpp = data.every((model) => model.owned_by === 'llamacpp');
  const properties = isLlamaCpp
    ? llamaProperties.safeParse(await fetchJson(config, '../props', undefined, signal).catch(ignoreFault)).data
    : undefined;
  const models = data.slice(0, LIMITS.modelsMax).map(({ id, meta, max_model_len: length }) => ({
    id,
    contextTokens: Math.ceil(meta?.n_ctx ?? length ?? config.contextTokens ?? LIMITS.contextTokensDefault),
    parameters: meta?.n_params ?? null,
  }));
  const described = isLlamaCpp ? undefined : await ollama.describe(models, signal);
  const slots = properties?.total_slots ?? config.slots ?? 1;
  return {
    isLlamaCpp,
    isOllama: described !== undefined,
    isRemote: !(await isOnLocalNetwork(config.url)),
    models: described ?? models,
    slots,
  };
}

/** Returns whether every address of the URL's host is private or in a subnet of this node. */
async function isOnLocalNetwork(url: string): Promise<boolean> {
  const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.flatMap(({ cidr }) => cidr ?? []));
  const local = new BlockList();
  for (const [address = '', bits] of [...PRIVATE_NETWORKS, ...own].map((cidr) => cidr.split('/')))
    local.addSubnet(address, Number(bits), familyOf(address));
  const addresses = await lookup(new URL(url).hostname.replaceAll(/[[\]]/g, ''), { all: true }).catch(
    (cause: unknown) => {
      throw new Fault(errors.modelServerFailed, `${url}: its name cannot be resolved`, { cause });
    },
  );
  return addresses.every(({ address }) => local.check(address, familyOf(address)));
}

/**
 * Measures a model's speed in tokens per second with a short prompt. Returns undefined if that fails, as it does for a
 * model that cannot chat.
 */
export async function measureSpeed(
  config: StrikerConfig,
  model: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  const meter = new SpeedMeter();
  try {
    for await (const part of streamChat(config, { ...SPEED_TEST, model }, signal))
      if (part.kind === 'text') meter.count();
  } catch (error) {
    return ignoreFault(error);
  }
  return meter.tokensPerSecond;
}

/**
 * Measures tokens per second. Timing starts at the first token, so that loading the model and reading the prompt do not
 * count.
 */
export class SpeedMeter {
  #tokens = 0;
  #firstAt = 0;
  #lastAt = 0;

  count(): void {
    this.#lastAt = systemClock.mono();
    if (this.#tokens++ === 0) this.#firstAt = this.#lastAt;
  }

  get tokensPerSecond(): number | undefined {
    return this.#tokens < 3 ? undefined : (1_000 * (this.#tokens - 1)) / Math.max(1, this.#lastAt - this.#firstAt);
  }
}

/** Returns a note for each figure, context size or speed, that the striker's configuration overstates. */
export function corrections(config: StrikerConfig, model: ModelReport | undefined): readonly string[] {
  const { contextTokens = 0, tokensPerSecond = 0 } = config;
  if (model === undefined) return [];
  const speed = model.tokensPerSecond ?? Infinity;
  return [
    ...(contextTokens > model.contextTokens
      ? [`claimed a context of ${String(contextTokens)} tokens, but has ${String(model.contextTokens)}`]
      : []),
    ...(tokensPerSecond > 1.25 * speed
      ? [`claimed ${String(tokensPerSecond)} tokens/s, but measured ${speed.toFixed(0)}`]
      : []),
  ];
}
