/*
 * Merges the iterators of memtables and levels, in place of the library's table/merger.cc.
 *
 * The library compares all sources at each step. Keys come in long runs from one source, so here the
 * sources are kept in order, and a step within a run costs one comparison.
 */
#include "ldb_patch.h"
#include "ldb_reader.h"
#include "table/iterator_wrapper.h"
#include "table/merger.h"

#include <vector>

namespace leveldb
{
namespace
{

class Merger final : public Iterator
{
  public:
    Merger(Iterator **children, size_t count) : sources_(count)
    {
        order_.reserve(count);
        for (size_t i = 0; i < count; i++) {
            sources_[i].Set(children[i]);
        }
    }
    bool Valid() const override
    {
        return !order_.empty() && !has_failed_;
    }
    void SeekToFirst() override
    {
        position(true, [](IteratorWrapper *s) { s->SeekToFirst(); });
    }
    void SeekToLast() override
    {
        position(false, [](IteratorWrapper *s) { s->SeekToLast(); });
    }
    void Seek(const Slice &target) override
    {
        auto is_behind = [&] { return Valid() && ldb_compare(ours(key()), ours(target)) < 0; };
        if (!is_forward_ || !is_behind()) {
            position(true, [&target](IteratorWrapper *s) { s->Seek(target); });
            return;
        }
        /* In a seek forward, a source that has already reached the target stays where it is. */
        for (size_t left = order_.size(); left > 0 && is_behind(); left--) {
            order_.back()->Seek(target);
            settle_last();
        }
    }
    void Next() override
    {
        if (!is_forward_) {
            turn_forward();
            return;
        }
        order_.back()->Next();
        settle_last();
    }
    void Prev() override
    {
        if (is_forward_) {
            turn_backward();
            return;
        }
        order_.back()->Prev();
        settle_last();
    }
    Slice key() const override
    {
        return order_.back()->key();
    }
    Slice value() const override
    {
        return order_.back()->value();
    }
    Status status() const override
    {
        Status s;
        for (size_t i = 0; i < sources_.size() && s.ok(); i++) {
            s = sources_[i].status();
        }
        return s;
    }

  private:
    /* Moves the last source of the order to its place, or out of it if it has ended. */
    void settle_last()
    {
        IteratorWrapper *moved = order_.back();
        if (!moved->Valid()) {
            order_.pop_back();
            has_failed_ |= !moved->status().ok();
            return;
        }
        size_t at = order_.size() - 1;
        for (; at > 0; at--) {
            int order = ldb_compare(ours(moved->key()), ours(order_[at - 1]->key()));
            if (is_forward_ ? order <= 0 : order >= 0) {
                break;
            }
            order_[at] = order_[at - 1];
        }
        order_[at] = moved;
    }

    template <class Move> void position(bool is_forward, Move move)
    {
        is_forward_ = is_forward;
        order_.clear();
        for (IteratorWrapper &source : sources_) {
            move(&source);
            order_.push_back(&source);
            settle_last();
        }
    }

    /* These two put every source on its first entry beyond the present one. */
    void turn_forward()
    {
        std::string present = key().ToString();
        position(true, [&present](IteratorWrapper *s) {
            s->Seek(present);
            if (s->Valid() && s->key() == present) {
                s->Next();
            }
        });
    }
    void turn_backward()
    {
        std::string present = key().ToString();
        position(false, [&present](IteratorWrapper *s) {
            s->Seek(present);
            if (s->Valid()) {
                s->Prev();
            } else {
                s->SeekToLast();
            }
        });
    }

    std::vector<IteratorWrapper> sources_;
    std::vector<IteratorWrapper *> order_; /* the valid sources; the last one has the present key */
    bool is_forward_ = true;
    bool has_failed_ = false; /* Without one source, the others would show older values. */
};

} // namespace

/* The comparator is always that of ldb_compare(). */
Iterator *NewMergingIterator(const Comparator * /*comparator*/, Iterator **children, int n)
{
    return n == 1 ? children[0] : new Merger(children, static_cast<size_t>(n));
}

} // namespace leveldb
