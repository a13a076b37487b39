// A table that can be sorted, and that shows long lists a page at a time.
import { empty, h, update } from './dom.js';
import { count } from './format.js';

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => import('./dom.js').Child | import('./dom.js').Child[]} cell
 * @property {(row: Row) => number | string} [sort]
 * @property {string} [kind] a class: "number" aligns to the right, "wide" takes the remaining width
 */

/** @template Row */
export class DataTable {
  /**
   * @param {Column<Row>[]} columns
   * @param {{none: string, sortBy?: string, pageSize?: number, marks?: (row: Row) => boolean}} options
   */
  constructor(columns, options) {
    this.columns = columns;
    this.options = options;
    this.root = h('div', {}, empty('Loading…'));
    this.sortBy = options.sortBy;
    this.isReversed = false;
    this.page = 0;
    /** @type {Row[]} */
    this.rows = [];
  }

  /** @param {Row[]} rows */
  show(rows) {
    this.rows = rows;
    this.draw();
  }

  /** Numbers are sorted with the largest first, and texts from A to Z. */
  sorted() {
    const value = this.columns.find((c) => c.title === this.sortBy)?.sort;
    const sign = this.isReversed ? -1 : 1;
    return value === undefined ? this.rows : [...this.rows].sort((a, b) => {
      const x = value(a), y = value(b);
      return sign * (typeof x === 'number' && typeof y === 'number' ? y - x : Number(x > y) - Number(x < y));
    });
  }

  /** @param {Column<Row>} column */
  heading({ title, sort, kind }) {
    if (sort === undefined) {
      return h('th', { scope: 'col', class: kind }, title);
    }
    const isDescending = (typeof sort(this.rows[0]) === 'number') !== this.isReversed;
    const onclick = () => {
      this.isReversed = this.sortBy === title && !this.isReversed;
      this.sortBy = title;
      this.page = 0;
      this.draw();
    };
    const order = this.sortBy === title && (isDescending ? 'descending' : 'ascending');
    return h('th', { scope: 'col', class: kind, 'aria-sort': order }, h('button', { onclick }, title));
  }

  /** @param {number} first @param {number} size */
  pager(first, size) {
    /** @param {string} text @param {number} step @param {boolean} isAtEnd */
    const button = (text, step, isAtEnd) => h('button', {
      'aria-disabled': String(isAtEnd),
      onclick: () => {
        this.page += isAtEnd ? 0 : step;
        this.draw();
      },
    }, text);
    const last = Math.min(first + size, this.rows.length);
    return h('div', { class: 'pager' }, h('span', {}, `${count(first + 1)}–${count(last)} of ${count(this.rows.length)}`),
      button('Previous', -1, first === 0), button('Next', 1, last === this.rows.length));
  }

  draw() {
    if (this.rows.length === 0) {
      update(this.root, empty(this.options.none));
      return;
    }
    const size = this.options.pageSize ?? 20;
    this.page = Math.min(this.page, Math.ceil(this.rows.length / size) - 1);
    const first = this.page * size;
    update(this.root,
      h('div', { class: 'scroll' }, h('table', {},
        h('thead', {}, h('tr', {}, this.columns.map((column) => this.heading(column)))),
        h('tbody', {}, this.sorted().slice(first, first + size).map((row) => h('tr', { class: this.options.marks?.(row) && 'marked' },
          this.columns.map(({ cell, kind }) => h('td', { class: kind }, cell(row)))))))),
      this.rows.length > size && this.pager(first, size));
  }
}

/**
 * A column of numbers.
 * @template Row
 * @param {string} title @param {(row: Row) => number} value @param {(n: number) => string} [format] @returns {Column<Row>}
 */
export const numbers = (title, value, format = count) => ({ title, kind: 'number', sort: value, cell: (row) => format(value(row)) });

/**
 * A column of texts.
 * @template Row
 * @param {string} title @param {(row: Row) => string} value @param {string} [kind] @returns {Column<Row>}
 */
export const texts = (title, value, kind) => ({ title, kind, sort: value, cell: value });
