import { Validator } from '@seriousme/openapi-schema-validator';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { withCheckedOutputs } from '#test/kit/checked-outputs.ts';
import { apiMethods } from './api-schemas.ts';
import { openApiText, schemaName } from './openapi.ts';

const document = JSON.parse(openApiText());
const { schemas } = document.components;

test('the description is valid OpenAPI 3.1, and its references resolve', async () => {
  expect(await new Validator().validate(structuredClone(document))).toEqual({ valid: true });
  const names = [...JSON.stringify(schemas).matchAll(/"\$ref":"([^"]+)"/g)].map(([, target]) =>
    target.replace('#/components/schemas/', ''),
  );
  expect(names.filter((name) => !(name in schemas))).toEqual([]);
});

test('no two methods share the name of a schema', () => {
  expect(new Set(apiMethods.map(({ name }) => schemaName(name, 'Input'))).size).toBe(apiMethods.length);
});

test('every method that returns JSON has an output schema', () => {
  const untyped = apiMethods
    .filter(({ streams, output }) => streams !== 'bytes' && output instanceof z.ZodCustom)
    .map(({ name }) => name);
  expect(untyped, "add them to `outputs` in the feature's documents.ts").toEqual([]);
});

test('inputs are closed and require little, and outputs are open', () => {
  expect(schemas.RunInput).toMatchObject({
    required: ['command'],
    additionalProperties: false,
    properties: { priority: { default: 'normal' } },
  });
  expect(JSON.stringify(schemas)).not.toContain('"readOnly":true');
  expect(schemas.Task.required).toContain('exitCode');
  expect(schemas.Task).not.toHaveProperty('additionalProperties');
});

test('test agents report an output that differs from its schema, and return it unchanged', async () => {
  const mismatches = new Set();
  const api = {
    ping: async () => ({ rttMs: 'soon' }),
    tasks: () => [],
    async *'kv.watch'() {
      yield { key: 'a' };
    },
  };
  const service = await (
    await withCheckedOutputs({ service: async () => ({ start: () => ({ api }) }) }, mismatches).service()
  ).start();
  expect([await service.api.ping(), service.api.tasks(), await Array.fromAsync(service.api['kv.watch']())]).toEqual([
    { rttMs: 'soon' },
    [],
    [{ key: 'a' }],
  ]);
  expect([...mismatches].map((text) => text.split(' ')[0])).toEqual(['ping', 'kv.watch']);
});
