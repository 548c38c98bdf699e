/** The arguments of the command that changes how many must approve a command (`quorum-set`). */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { type CommandName, commandNameOf } from './catalogue.ts';
import { APPROVAL_LIMITS as LIMITS } from './limits.ts';

/** The quorum of a command, or the default of a class. Null restores the mesh's default. */
export interface QuorumSetting {
  readonly command: CommandName;
  readonly quorum: number | null;
}

/** An RMP array: name, quorum (0 for the default). */
export function writeQuorumArgs({ command, quorum }: QuorumSetting): Uint8Array {
  const writer = new RmpWriter(48);
  writer.arrayHead(2);
  writer.str(command);
  writer.int(quorum ?? 0);
  return writer.copy();
}

/** Undefined if malformed, or if the name is not in the catalogue. */
export function readQuorumArgs(args: Uint8Array): QuorumSetting | undefined {
  const reader = new RmpReader(args);
  if (reader.arrayHead() !== 2) return undefined;
  const command = commandNameOf(reader.str(32) ?? '');
  const quorum = reader.uint(LIMITS.votersMax);
  return command === undefined || quorum === undefined || !reader.atEnd
    ? undefined
    : { command, quorum: quorum === 0 ? null : quorum };
}
