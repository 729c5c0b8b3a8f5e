/** The fields of several shapes, each once, and where each shape has their values. A name with two types is two fields. */

import type { Field, Shape } from './shape.js'

/** For the shapes that have a field: its index among their fields. */
export type Slots = ReadonlyMap<Shape, number>

export class FieldSlots {
  /** In the order of their first appearance. */
  readonly fields: Field[] = []
  /** For each of `fields`. */
  readonly slots: Map<Shape, number>[] = []
  /** In the order in which they were added. */
  readonly shapes: Shape[] = []
  readonly #numbers = new Map<Shape, number>()
  readonly #indexes = new Map<string, number>()

  /** Returns the index of the shape in `shapes`. */
  add(shape: Shape): number {
    return this.#numbers.get(shape) ?? this.#addNew(shape)
  }

  /** -1 = no shape has the field. */
  indexOf(field: Field): number {
    return this.#indexes.get(keyOf(field)) ?? -1
  }

  #addNew(shape: Shape): number {
    for (const [slot, field] of shape.fields.entries()) {
      let index = this.indexOf(field)
      if (index < 0) {
        index = this.fields.push(field) - 1
        this.slots.push(new Map())
        this.#indexes.set(keyOf(field), index)
      }
      this.slots[index].set(shape, slot)
    }
    this.#numbers.set(shape, this.shapes.length)
    return this.shapes.push(shape) - 1
  }
}

/** The types begin with different letters. */
function keyOf({ name, type }: Field): string {
  return type[0] + name
}
