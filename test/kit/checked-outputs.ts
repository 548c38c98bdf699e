/** Compares what API methods return in tests with the schemas that docs/reference/openapi.json publishes. The agent itself never checks outputs. */
import * as z from 'zod';
import type { Feature, Platform } from '#agent/platform/feature.ts';
import { apiMethods, outputSettings } from '#scripts/documents/api-schemas.ts';

/** For each method and test file, so that polling stays cheap. */
const CHECKS_MAX = 100;

const checks = new Map<string, { left: number; schema: z.ZodType }>();

function mismatchOf(method: string, output: unknown): string | undefined {
  if (!checks.has(method)) {
    const published = z.toJSONSchema(apiMethods.find(({ name }) => name === method)!.output, outputSettings);
    checks.set(method, { left: CHECKS_MAX, schema: z.fromJSONSchema(published) });
  }
  const check = checks.get(method)!;
  if (check.left-- <= 0 || output instanceof Uint8Array) return undefined;
  const { error } = check.schema.safeParse(JSON.parse(JSON.stringify(output ?? null)));
  return error && `${method} returned something that its output schema does not describe:\n${z.prettifyError(error)}`;
}

/** Observes a handler's result without changing its value or how it is cancelled. */
function observed(result: unknown, see: (output: unknown) => void): unknown {
  if (result instanceof Promise) result.then(see, () => undefined);
  else if (!(Symbol.asyncIterator in Object(result))) see(result);
  else {
    const items = (result as AsyncIterable<unknown>)[Symbol.asyncIterator]();
    const seeItem = (item: unknown): void => {
      const { done, value } = item as IteratorResult<unknown, unknown>;
      if (done !== true) see(value);
    };
    const next = () => observed(items.next(), seeItem);
    return {
      [Symbol.asyncIterator]: () => ({ next, return: items.return?.bind(items), throw: items.throw?.bind(items) }),
    };
  }
  return result;
}

export function withCheckedOutputs(feature: Feature, mismatches: Set<string>): Feature {
  const { service: load } = feature;
  if (load === undefined) return feature;
  const checked = ([method, handler]: [string, (input: never, context: never) => unknown]) => {
    const see = (output: unknown) => {
      const mismatch = mismatchOf(method, output);
      if (mismatch !== undefined) mismatches.add(mismatch);
    };
    return [method, (input: never, context: unknown) => observed(handler(input, context as never), see)] as const;
  };
  return {
    ...feature,
    service: async () => {
      const module = await load();
      const start = async (platform: Platform) => {
        const service = await module.start(platform);
        return Object.assign(service, { api: Object.fromEntries(Object.entries(service.api ?? {}).map(checked)) });
      };
      return { ...module, start };
    },
  };
}
