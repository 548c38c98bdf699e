/** The arguments of an operation that a feature declares. The mesh knows only its risk class. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';

export interface FeatureArgs {
  /** The operation's name, such as `plugins.install`. */
  readonly name: string;
  /** The operation's input as JSON, which is shown to approvers and in the audit. */
  readonly input: string;
}

export function encodeFeatureArgs({ name, input }: FeatureArgs): Uint8Array {
  const writer = new RmpWriter(256);
  writer.arrayHead(2);
  writer.str(name);
  writer.str(input);
  return writer.copy();
}

export function decodeFeatureArgs(args: Uint8Array): FeatureArgs | undefined {
  const reader = new RmpReader(args);
  if (reader.arrayHead() !== 2) return undefined;
  const name = reader.str(LIMITS.argsBytesMax);
  const input = reader.str(LIMITS.featureArgsBytesMax);
  return name === undefined || input === undefined || !reader.atEnd ? undefined : { name, input };
}
