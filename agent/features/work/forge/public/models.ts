/** Decides what a model can do, and which model is used when a request names none. Pure. */
import type { ModelReport } from './model-report.ts';

type Model = Pick<ModelReport, 'id' | 'isRemote' | 'canChat' | 'canEmbed' | 'isDefault'>;
export type Purpose = 'chat' | 'embedding';

/**
 * Returns whether a model runs outside the local network. Ollama forwards names that end in `:cloud` or `-cloud` to its
 * cloud.
 */
export const isRemote = (model: Model): boolean => model.isRemote === true || /:(?:.*-)?cloud$/i.test(model.id);

export function serves({ id, canChat, canEmbed }: Model, purpose: Purpose): boolean {
  return purpose === 'chat' ? (canChat ?? !/embed/i.test(id)) : (canEmbed ?? /embed/i.test(id));
}

export const isNamed = ({ id }: Model, name: string): boolean => id === name || id === `${name}:latest`;

/**
 * Returns whether a model may be a striker's default. A remote model may only if its name ends in `cloud`, because a
 * default is recorded by name, and a local model's name can come to refer to a remote model.
 */
export const canBeDefault = (model: Model): boolean => !isRemote(model) || isRemote({ id: model.id });

/**
 * Returns the default model for a purpose. A remote model is chosen only if its striker has marked it as the default.
 */
export function defaultOf<Each extends Model>(models: readonly Each[], purpose: Purpose): Each | undefined {
  return models.find((model) => serves(model, purpose) && (model.isDefault ?? !isRemote(model)));
}
