/** What a model can do, and which one answers when none is named. Pure. Agents of earlier releases report only a model's name. */
import type { ModelReport } from './model-report.ts';

type Model = Pick<ModelReport, 'id' | 'isRemote' | 'canChat' | 'canEmbed' | 'isDefault'>;
export type Purpose = 'chat' | 'embedding';

/** Ollama forwards these names to its cloud. */
export const isRemote = (model: Model): boolean => model.isRemote === true || /:(?:.*-)?cloud$/i.test(model.id);

export function serves({ id, canChat, canEmbed }: Model, purpose: Purpose): boolean {
  return purpose === 'chat' ? (canChat ?? !/embed/i.test(id)) : (canEmbed ?? /embed/i.test(id));
}

export const isNamed = ({ id }: Model, name: string): boolean => id === name || id === `${name}:latest`;

/** A default is recorded by name, and a local model's name can come to stand for a remote one. So a remote default needs a cloud name. */
export const canBeDefault = (model: Model): boolean => !isRemote(model) || isRemote({ id: model.id });

/** A remote model is the default only if its striker says so. */
export function defaultOf<Each extends Model>(models: readonly Each[], purpose: Purpose): Each | undefined {
  return models.find((model) => serves(model, purpose) && (model.isDefault ?? !isRemote(model)));
}
