/** The methods of the API with their schemas, and how those are published as JSON Schema. */
import * as z from 'zod';
import { features } from '#agent/features.ts';
import type { ApiMethodSpec } from '#agent/platform/contract/contract.ts';
import { contractOf } from '#agent/runtime/declarations.ts';

export interface DescribedMethod extends ApiMethodSpec {
  readonly name: string;
  readonly feature: string;
}

const declared = await Promise.all(
  features.map(async (feature) => {
    const { outputs = {} } = (await feature.documents?.()) ?? {};
    const { api = {} } = await contractOf(feature);
    return Object.entries(api).map(([name, spec]) => ({
      ...spec,
      name,
      feature: feature.name,
      output: outputs[name] ?? spec.output,
    }));
  }),
);

export const apiMethods: readonly DescribedMethod[] = declared.flat();

type Settings = Pick<z.core.ToJSONSchemaParams, 'io' | 'unrepresentable' | 'override'>;

/**
 * The JSON Schema keywords that are removed from output schemas. Outputs reuse input schemas, whose limits are no
 * promise about what a newer or older node returns.
 */
const LIMIT_KEYWORDS =
  'minimum maximum exclusiveMinimum exclusiveMaximum minLength maxLength pattern format minItems maxItems propertyNames default readOnly';

export const inputSettings: Settings = {
  io: 'input',
  unrepresentable: 'any',
  override: ({ jsonSchema }) => {
    // zod means an immutable value, but OpenAPI means a field that requests must omit.
    delete jsonSchema.readOnly;
    if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum;
    if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
  },
};

/**
 * The settings for converting an output schema to JSON Schema. They keep only types and required fields, and leave
 * objects open, because a newer agent may add fields.
 */
export const outputSettings: Settings = {
  io: 'output',
  unrepresentable: 'any',
  override: ({ zodSchema, jsonSchema }) => {
    for (const keyword of LIMIT_KEYWORDS.split(' ')) delete jsonSchema[keyword];
    if (jsonSchema.additionalProperties === false) delete jsonSchema.additionalProperties;
    // JSON leaves out a field that is undefined.
    if (zodSchema instanceof z.ZodObject && jsonSchema.required !== undefined)
      jsonSchema.required = jsonSchema.required.filter((key) => !(zodSchema.shape[key] instanceof z.ZodUnknown));
  },
};
