board: board.c
	$(CC) -Wall -DSENDS_ONCE -o board board.c
