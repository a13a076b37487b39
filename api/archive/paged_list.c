/* See api/paged_list.h. A page is a sequence of byte strings, each preceded by its length. */
#include "api/paged_list.h"

#include "api/compress.h"
#include "base/check.h"
#include "base/scoped.h"

#include <stdlib.h>

enum { PAGE_BYTES = 64 << 10, PAGE_ITEMS = 256, FIRST_PAGE_ITEMS = 8 };

struct compressed_page {
    struct slice bytes;
    uint32_t first, end; /* its items */
};

struct plain_page {
    struct buf bytes;
    uint32_t offsets[PAGE_ITEMS];
};

struct paged_list {
    struct arena *arena;
    struct buf pages;          /* of struct compressed_page */
    struct plain_page open;    /* the items from `closed` on */
    struct plain_page plain;   /* the items of `at` */
    struct compressed_page at; /* the page that was read last */
    uint32_t count, closed;
    size_t bytes;
};

static void free_buffers(void *list)
{
    struct paged_list *l = list;
    buf_deinit(&l->pages);
    buf_deinit(&l->open.bytes);
    buf_deinit(&l->plain.bytes);
}

struct paged_list *paged_list_create(struct arena *a)
{
    struct paged_list *l = ARENA_NEW(a, struct paged_list);
    l->arena = a;
    arena_on_free(a, free_buffers, l);
    return l;
}

/* The bytes never leave the process, so zstd fails only if it gets no memory for its context. */
static void expect_success(const struct status *st)
{
    ASSERT_MSG(st == NULL, "%s", st->message);
}

uint32_t paged_list_add(struct paged_list *l, struct slice bytes)
{
    /* The first pages are short, so that small lists take the same paths as large ones. */
    uint32_t limit = l->closed < PAGE_ITEMS / 2 ? FIRST_PAGE_ITEMS + l->closed : PAGE_ITEMS;
    if (l->open.bytes.len >= PAGE_BYTES || l->count - l->closed == limit) {
        SCOPED_BUF(compressed);
        expect_success(compress_bytes(buf_slice(&l->open.bytes), &compressed));
        struct compressed_page page = {arena_drain(l->arena, &compressed), l->closed, l->count};
        buf_put(&l->pages, &page, sizeof(page));
        buf_clear(&l->open.bytes);
        l->closed = l->count;
    }
    l->open.offsets[l->count - l->closed] = (uint32_t)l->open.bytes.len;
    buf_put_varint(&l->open.bytes, bytes.len);
    buf_put_slice(&l->open.bytes, bytes);
    l->bytes += bytes.len;
    return l->count++;
}

static int compare_with_page(const void *item, const void *page)
{
    const struct compressed_page *p = page;
    return *(const uint32_t *)item < p->first ? -1 : *(const uint32_t *)item >= p->end;
}

static struct slice item_in(const struct plain_page *page, uint32_t position)
{
    struct reader r;
    reader_init(&r, buf_slice(&page->bytes));
    (void)read_raw(&r, page->offsets[position]);
    return read_bytes(&r);
}

struct slice paged_list_get(struct paged_list *l, uint32_t item)
{
    ASSERT(item < l->count);
    if (item >= l->closed) {
        return item_in(&l->open, item - l->closed);
    }
    if (compare_with_page(&item, &l->at) != 0) {
        const struct compressed_page *page = bsearch(
            &item, l->pages.data, l->pages.len / sizeof(*page), sizeof(*page), compare_with_page);
        ASSERT(page != NULL);
        l->at = *page;
        buf_clear(&l->plain.bytes);
        expect_success(decompress_bytes(page->bytes, UINT32_MAX, &l->plain.bytes));
        struct reader r;
        reader_init(&r, buf_slice(&l->plain.bytes));
        for (uint32_t i = 0; i < page->end - page->first; i++) {
            l->plain.offsets[i] = (uint32_t)(l->plain.bytes.len - reader_left(&r));
            (void)read_bytes(&r);
        }
    }
    return item_in(&l->plain, item - l->at.first);
}

uint32_t paged_list_count(const struct paged_list *l)
{
    return l->count;
}

size_t paged_list_bytes(const struct paged_list *l)
{
    return l->bytes;
}
