/**
 * RPC methods between members. The name travels with each request; both ends know the codecs.
 */
import { BYTES, type Shape } from '#core/msgpack/shape.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';

/** A name with its request and response codecs. Create it once and reuse it. */
export class RpcMethod<Request, Response> {
  readonly name: string;
  readonly request: Shape<Request>;
  readonly response: Shape<Response>;
  /** The name as it travels. */
  readonly spelled: Uint8Array;

  constructor(name: string, request: Shape<Request>, response: Shape<Response>) {
    this.name = name;
    this.request = request;
    this.response = response;
    const writer = new RmpWriter(name.length + 8);
    writer.str(name);
    this.spelled = writer.copy();
  }
}

/** A method with opaque payloads. */
export function bytesMethod(name: string): RpcMethod<Uint8Array, Uint8Array> {
  return new RpcMethod(name, BYTES, BYTES);
}
