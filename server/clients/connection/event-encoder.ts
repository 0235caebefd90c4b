import { type Int64, JuteWriter } from 'jute-ts';
import { sizeWatcherEvent, writeWatcherEvent } from '../../../protocol/generated/proto.ts';
import { type EventType, KEEPER_STATE_SYNC_CONNECTED, Xid } from '../../../protocol/watch-event.ts';
import { Block, type Chunk, SLAB_BYTES } from './output-pool.ts';

/** Before the event: int32 length, int xid, long zxid, int err. */
const HEADER_BYTES = 20;

/** The frame of an event, length included. Its bytes never change. */
export type EventFrame = Readonly<Chunk> & {
  /** One more than that of the frame that was encoded before it. */
  readonly sequence: number;
};

/**
 * Encodes watch events. All watchers of an event are notified one after the other, so the last
 * frame is kept, and they share it. Frames follow each other in memory, so that clients with the
 * same recursive watch share whole blocks.
 */
export class EventEncoder {
  readonly #writer: JuteWriter = new JuteWriter();
  #type: EventType | null = null;
  #path = '';
  #zxid: Int64 | null = null;
  #frame: EventFrame = { block: new Block(Buffer.alloc(0)), start: 0, end: 0, sequence: 0 };

  encode(type: EventType, path: string, zxid: Int64): EventFrame {
    if (zxid === this.#zxid && type === this.#type && path === this.#path) return this.#frame;
    const event = { type, state: KEEPER_STATE_SYNC_CONNECTED, path };
    const bytes = HEADER_BYTES + sizeWatcherEvent(event);
    let { block, end: start } = this.#frame;
    if (start + bytes > block.buffer.length) {
      block = new Block(Buffer.allocUnsafeSlow(Math.max(bytes, SLAB_BYTES)));
      start = 0;
    }
    const writer = this.#writer.reset(block.buffer, start);
    writer.writeInt(bytes - 4);
    writer.writeInt(Xid.NOTIFICATION);
    writer.writeLong(zxid);
    writer.writeInt(0);
    writeWatcherEvent(writer, event);
    this.#type = type;
    this.#path = path;
    this.#zxid = zxid;
    this.#frame = { block, start, end: start + bytes, sequence: this.#frame.sequence + 1 };
    return this.#frame;
  }
}
