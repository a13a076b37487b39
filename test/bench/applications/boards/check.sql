SELECT (SELECT sum(card_count) FROM boards) = (SELECT count(*) FROM cards)
   AND (SELECT sum(note_count) FROM cards) = (SELECT count(*) FROM notes);
