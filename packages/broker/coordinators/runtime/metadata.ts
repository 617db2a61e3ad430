// The metadata for the coordinators of a reactor: the newest image and, for each coordinator, the
// changes that it has not handled.

import { runSteps } from "@odradek/base/steps";
import {
  type ClusterImage,
  type Delta,
  deltaSteps,
  EMPTY_IMAGE,
  type TopicDelta,
} from "@odradek/metadata";
import type { TurnBudget } from "../../calls/turn_budget.ts";

export interface MetadataChange {
  readonly before: ClusterImage;
  readonly after: ClusterImage;
  /** A promise if it is large. */
  readonly delta: Delta | Promise<Delta>;
}

export class Metadata {
  #newest = EMPTY_IMAGE;
  #image = EMPTY_IMAGE;
  #last: MetadataChange | undefined;
  readonly #budget: Pick<TurnBudget, "run">;

  constructor(budget: Pick<TurnBudget, "run"> = { run: runSteps }) {
    this.#budget = budget;
  }

  /** The image for decisions and effects. The partitions of this reactor may not follow it yet. */
  get newest(): ClusterImage {
    return this.#newest;
  }

  /** The image that the partitions of this reactor follow. */
  get image(): ClusterImage {
    return this.#image;
  }

  see(image: ClusterImage): void {
    this.#newest = image;
  }

  follow(image: ClusterImage): void {
    this.#newest = image;
    this.#image = image;
  }

  /** The change since an image. It is kept, since most coordinators ask for the same one. */
  changeSince(before: ClusterImage): MetadataChange {
    const after = this.#image;
    if (this.#last?.before === before && this.#last.after === after) return this.#last;
    this.#last = {
      before,
      after,
      delta: this.#budget.run(deltaSteps(before, after, isNewOrDeleted)),
    };
    return this.#last;
  }
}

/** The newest metadata that a coordinator has handled. */
export class MetadataPosition {
  readonly #metadata: Metadata;
  #image: ClusterImage;

  constructor(metadata: Metadata) {
    this.#metadata = metadata;
    this.#image = metadata.image;
  }

  /** The next change to handle; undefined: there is none. */
  get change(): MetadataChange | undefined {
    const isNewest = this.#metadata.image === this.#image;
    return isNewest ? undefined : this.#metadata.changeSince(this.#image);
  }

  pass({ after }: MetadataChange): void {
    this.#image = after;
  }
}

/** No coordinator reacts to a change of partitions, of which there can be very many. */
function isNewOrDeleted({ before, after }: TopicDelta): boolean {
  return before === undefined || after === undefined;
}
