import { JuteWriter } from 'jute-ts';
import type { ContainerConfig } from '../../../config/config-type.ts';
import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import {
  sizeDeleteContainerRequest,
  writeDeleteContainerRequest,
} from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { Clock } from '../../ports.ts';
import type { RequestPipeline } from './pipeline.ts';
import { ownOrigin } from './request.ts';
import { isUnused, type UnusedNodeRules } from './write/unused-node.ts';

export type ContainerManagerParts = {
  readonly config: ContainerConfig;
  readonly rules: UnusedNodeRules;
  readonly tree: DataTree;
  readonly pipeline: RequestPipeline;
  readonly clock: Clock;
  readonly log: Log;
};

/**
 * Deletes unused nodes: containers that have lost their last child, and TTL nodes without children
 * that were not changed during their time to live. It only requests the deletion; whether the node
 * is still unused is checked again when the request is prepared.
 */
export class ContainerManager {
  readonly #parts: ContainerManagerParts;
  #timer: Timer | null = null;

  constructor(parts: ContainerManagerParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#schedule(this.#parts.config.checkIntervalMs, () => this.#reap(this.candidates()));
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Returns the paths of the nodes that are unused now. */
  candidates(): string[] {
    const { tree } = this.#parts;
    const paths = [...tree.containerPaths(), ...tree.ttlPaths()];
    return paths.filter((path) => this.#isCandidate(path));
  }

  #isCandidate(path: string): boolean {
    const { tree, clock, rules } = this.#parts;
    const node = tree.find(path);
    if (node < 0 || tree.childCount(node) > 0) return false;
    const state = { ...tree.statPersisted(node), childCount: 0 };
    return isUnused(state, clock.wallMs(), rules);
  }

  /**
   * Deletes one node, and the others at intervals, so that many deletions do not delay the requests
   * of clients.
   */
  #reap(paths: readonly string[], next = 0): void {
    const { config, pipeline, log } = this.#parts;
    while (next < paths.length && !this.#isCandidate(paths[next] ?? '')) next += 1;
    const path = paths[next];
    if (path === undefined) {
      this.#schedule(config.checkIntervalMs, () => this.#reap(this.candidates()));
      return;
    }
    log.info({ path }, 'deleting an unused container or TTL node');
    const request = { path };
    const writer = new JuteWriter().reset(Buffer.allocUnsafe(sizeDeleteContainerRequest(request)));
    writeDeleteContainerRequest(writer, request);
    pipeline.submitWithoutConnection(ownOrigin(), OpCode.deleteContainer, writer.buffer);
    this.#schedule(60_000 / config.maxPerMinute, () => this.#reap(paths, next + 1));
  }

  #schedule(delayMs: number, run: () => void): void {
    this.#timer = this.#parts.clock.setTimer(delayMs, run);
  }
}
