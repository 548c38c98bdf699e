/** Defines RPC methods between members. Each request carries the method's name; both ends already have its codecs. */
import { BYTES, type Shape } from '#core/msgpack/shape.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';

/** An RPC method: a name with its request and response codecs. Create it once and reuse it. */
export class RpcMethod<Request, Response> {
  readonly name: string;
  readonly request: Shape<Request>;
  readonly response: Shape<Response>;
  /** The method's name, already encoded as an RMP string. */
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

/** Returns an RPC method whose request and response are raw bytes. */
export function bytesMethod(name: string): RpcMethod<Uint8Array, Uint8Array> {
  return new RpcMethod(name, BYTES, BYTES);
}
