board: board.c
	$(CC) -Wall -o board board.c
