-- A task board for teams. Its keys are random UUIDs, and a statement names a row or its parent by id, never the team.
CREATE TABLE teams (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), name text NOT NULL);
CREATE TABLE users (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), team_id uuid NOT NULL REFERENCES teams, email text NOT NULL,
    name text NOT NULL);
CREATE TABLE boards (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), team_id uuid NOT NULL REFERENCES teams, title text NOT NULL,
    card_count int NOT NULL);
CREATE TABLE cards (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), board_id uuid NOT NULL REFERENCES boards,
    owner_id uuid NOT NULL REFERENCES users, title text NOT NULL, state int NOT NULL, note_count int NOT NULL,
    updated_at timestamptz NOT NULL);
CREATE TABLE notes (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), card_id uuid NOT NULL REFERENCES cards,
    author_id uuid NOT NULL REFERENCES users, body text NOT NULL, created_at timestamptz NOT NULL);
